/** The process that calls one cluster. Each cluster gets a new one, so no store inherits a heap or compiled code. */

import assert from 'node:assert/strict'
import { Scope } from '../../support/scope.ts'
import { until } from '../../support/until.ts'
import { checkValue, fill, STOCK } from './contents.ts'
import { chosenWorkloads } from './rows.ts'
import { type Driver, type Member, WAIT_MS } from './store.ts'
import { STORES, type StoreName } from './stores/list.ts'
import type { Reading, Setup, Trial } from './trial.ts'

let setup: Setup
let driver: Driver

export async function open(store: StoreName, given: Setup): Promise<void> {
  setup = given
  driver = await STORES[store].open(setup.cluster)
  if (setup.cluster.isDistant) return
  await using scope = new Scope()
  await fill(await trialIn(scope))
}

/** Keeps an idle client connected until this process ends. */
export async function stayConnected(): Promise<void> {
  const { kv } = await trialIn(new Scope())
  // Some clients connect only at their first call.
  checkValue(await kv.get(`${STOCK}0`), 0)
}

export async function measure(what: string): Promise<Reading> {
  const row = chosenWorkloads(setup.options).find((row) => row.what === what)
  assert.ok(row)
  await using scope = new Scope()
  return await row.run(await trialIn(scope, row.isAtFollower))
}

/** Finds the leader each time, because a load can cause an election. */
async function trialIn(scope: Scope, isAtFollower = false): Promise<Trial> {
  let leader: Member | undefined
  await until('there is a leader', WAIT_MS, async () => {
    leader = await driver.findLeader()
    return leader !== undefined
  })
  const [remote, follower] = setup.cluster.members.filter((member) => member !== leader)
  const local = isAtFollower ? follower : leader
  assert.ok(local && remote)
  return { ...setup, scope, driver, local, remote, kv: scope.keep(await driver.connect(local)) }
}
