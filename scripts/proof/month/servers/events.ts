/** The events of an ordinary month. The only operator command is `leave`, which the manual prescribes for a node that never returns. */

import { rmSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { anyOf, shuffled } from '../../../../sim/faults/family/draw.ts'
import type { Rng } from '../../../../src/core/model/rng.ts'
import { type Event, ROLLING_PAUSE_MS, waitOutOutage } from '../event.ts'
import { DISKLESS, MACHINES, type Site } from './site.ts'

/** Steps on both sides of `maxClockSkewMs`, in both directions. */
const CLOCK_STEPS_SECONDS = [3, 45, 70, 3_600, -3, -45, -300, -3_600]

/** Every restart runs this version, so the first deploy is the upgrade. */
export const UPGRADE: Event<Site> = { kind: 'upgrade', run: deploy }

export const EVERYDAY_EVENTS: readonly Event<Site>[] = [
  { kind: 'deploy', run: deploy },
  { kind: 'deploy with new names', run: deployWithNewNames },
  { kind: 'crash', run: crash },
  { kind: 'new disk', run: replaceDisk },
  { kind: 'partition', run: partition },
  { kind: 'clock step', run: stepClock },
]

function deploy(site: Site, rng: Rng): Promise<string> {
  return roll(site, rng, async (at) => {
    await site.stop(at)
    await site.cluster.startNode(at)
  })
}

function deployWithNewNames(site: Site, rng: Rng): Promise<string> {
  const { cluster } = site
  return roll(site, rng, async (at) => {
    // The cluster forgets a node without a disk when it stops.
    if (at !== DISKLESS) {
      await cluster.withClient(at, (client) => client.admin.leave())
      await cluster.nodes[at]?.ended
    }
    await site.stop(at)
    rmSync(cluster.dataDirOf(at), { recursive: true, force: true })
    cluster.names[at] = `n${at + 1}-${rng().toString(36).slice(2, 8)}`
    await cluster.startNode(at)
  })
}

async function roll(site: Site, rng: Rng, replace: (at: number) => Promise<void>): Promise<string> {
  const order = shuffled(rng, MACHINES)
  for (const [step, at] of order.entries()) {
    if (step > 0) await Promise.all([site.cluster.untilLinked(), sleep(ROLLING_PAUSE_MS)])
    await replace(at)
  }
  return order.map((at) => site.nameOf(at)).join(', then ')
}

async function crash(site: Site, rng: Rng): Promise<string> {
  const victim = anyOf(rng, MACHINES)
  await site.cluster.nodes[victim]?.kill()
  const details = await waitOutOutage(site.nameOf(victim), rng)
  await site.cluster.startNode(victim)
  return details
}

async function replaceDisk(site: Site, rng: Rng): Promise<string> {
  const victim = anyOf(
    rng,
    MACHINES.filter((at) => at !== DISKLESS),
  )
  await site.cluster.nodes[victim]?.kill()
  rmSync(site.cluster.dataDirOf(victim), { recursive: true })
  const details = await waitOutOutage(site.nameOf(victim), rng)
  await site.cluster.startNode(victim)
  return details
}

async function partition(site: Site, rng: Rng): Promise<string> {
  const victim = anyOf(rng, MACHINES)
  const cutOffFrom = (names: readonly string[]): Promise<void> =>
    site.cluster.withClient(victim, (client) => client.admin.fault(names))
  await cutOffFrom(site.cluster.names.filter((_, at) => at !== victim))
  const details = await waitOutOutage(site.nameOf(victim), rng)
  await cutOffFrom([])
  return details
}

async function stepClock(site: Site, rng: Rng): Promise<string> {
  const victim = anyOf(rng, MACHINES)
  const stepSeconds = anyOf(rng, CLOCK_STEPS_SECONDS)
  await site.setClock(victim, stepSeconds)
  const details = await waitOutOutage(site.nameOf(victim), rng)
  await site.setClock(victim, 0)
  return `${details}, by ${stepSeconds} s`
}
