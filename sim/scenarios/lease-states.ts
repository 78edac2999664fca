/**
 * Saved states are deleted. Half of the seeds stage one race each, and in the others clients save, delete and list at
 * random under faults, before and during a sweep. I28 judges what holders find and what listings show.
 */

import type { Client } from '../../src/client/client.ts'
import type { Lease } from '../../src/client/leases/lease.ts'
import { PURGE_LEASE } from '../../src/core/election/base/deleted-state.ts'
import { HearsayError } from '../../src/core/errors.ts'
import { anyOf, between } from '../faults/family/draw.ts'
import type { Fault } from '../faults/index.ts'
import { type Invariant, Violation } from '../history/violation.ts'
import { drawPlan } from '../plan/swarm.ts'
import type { Program } from '../program/program.ts'
import { connect, expectFree, FORMED_MS, LONG, moveOn, PROMPT_MS, setVoters, takeTurn, VOTERS } from './lease-moves.ts'
import { planWith, type StoryFamily } from './scenario.ts'

/** The voters have swept a tombstone of this age. */
const SWEPT_MS = 90_000
const BOUNDED: Invariant = { id: 'I28', rule: 'the voters store a bounded number of states and tombstones' }
const SECONDS = 100
/** The random clients are busy before the voters mark their tombstones, and when they sweep them. */
const BUSY_SPANS_MS = [
  [0, 12_000],
  [17_000, 25_000],
  [80_000, 100_000],
] as const
const NAMES = ['job/a', 'job/b', 'job/c', 'job/d', 'job/e']
const FAULTS: readonly Fault['kind'][] = [
  ...(['partition', 'oneWay', 'hold', 'reset', 'halfOpen', 'loss', 'duplicate', 'replay', 'reorder'] as const),
  ...(['crash', 'powerLoss', 'pause', 'rollingRestart', 'slowSync', 'oldImage'] as const),
]

/** The search for a planted bug tries every twelfth seed, and so stays with its race. */
const STRIDE = 12
const RACES: readonly ((program: Program) => Promise<void>)[] = [
  voterMissesDelete,
  oldDiskReturns,
  tokensOutgrowFloor,
  saveArrivesLate,
  formerNodeRenews,
  tenantFillsVoters,
]

export const leaseStates: StoryFamily = {
  name: 'lease-states',
  text: 'Clients save, delete and list the states of leases, while voters miss deletes, restart and return with old disks. A deleted state never comes back, fencing tokens increase, and saved states block no lock.',
  draw(seed) {
    if (seed % STRIDE < RACES.length) return planWith({ seed, nodes: 4, clients: 0, lengthMs: 2_000, steps: [] })
    return drawPlan({ seed, nodes: 3 + (seed % 2), seconds: SECONDS, opsPerSecond: 0.2, faults: FAULTS })
  },
  async program(program) {
    await program.sleep(FORMED_MS + between(program.random, 0, 1_000))
    const race = RACES[program.seed % STRIDE]
    if (race === undefined) await Promise.all(program.nodes.map((node) => workAtRandom(program, node)))
    else {
      await setVoters(program)
      await race(program)
    }
  },
}

/** A voter that has the state is cut off during its delete. It then forms the quorum with another, before or after a sweep. */
async function voterMissesDelete(program: Program): Promise<void> {
  await save(program, 'n1', 'job')
  await apart(program, 'n3', () => connect(program, 'n1').deleteLeaseState('job'))
  await apart(program, 'n1', () => connect(program, 'n3').leaseStates())
  if (program.random() < 0.5) await expectSweep(program)
  await apart(program, 'n1', () => takeTurn(program, 'n3'))
}

/** After the sweep, all voters lose power, and one restarts with a disk from before the delete. */
async function oldDiskReturns(program: Program): Promise<void> {
  await save(program, 'n1', 'job')
  const image = program.nodeOf('n3').image()
  await connect(program, 'n1').deleteLeaseState('job')
  await expectSweep(program)
  await Promise.all(VOTERS.map((voter) => program.crash(voter)))
  program.nodeOf('n3').exchangeDisk(image)
  await Promise.all(VOTERS.map((voter) => program.start(voter)))
  await program.sleep(5_000)
  await apart(program, 'n1', () => takeTurn(program, 'n3'))
}

/** The sweep discards a name whose number is far above that of a new name. */
async function tokensOutgrowFloor(program: Program): Promise<void> {
  for (const node of program.nodes) await save(program, node, 'job')
  await connect(program, 'n1').deleteLeaseState('job')
  await expectSweep(program)
  await takeTurn(program, 'n2')
}

/** A request with the state reaches a voter after the sweep. No link lasts through such a delay, so it is sent by hand. */
async function saveArrivesLate(program: Program): Promise<void> {
  const number = await save(program, 'n4', 'job')
  await connect(program, 'n1').deleteLeaseState('job')
  await expectSweep(program)
  const state = { number, count: 1, value: Buffer.from('1') }
  const attempt = { name: 'job', candidate: 1, attempt: 7, ticket: 0, sentMs: 0 }
  const message = { kind: 'hold', ...attempt, number, leaseMs: 2_000, state } as const
  const { host } = program.nodeOf('n4')
  host?.peering.links.send(['n3'], { heartbeat: host.replica.heartbeat, body: { kind: 'election', message } })
  await program.sleep(3_000)
  await apart(program, 'n1', () => takeTurn(program, 'n3'))
}

/** The holder moves without a word. Its former node has no seat, hears of no release, and renews once more after the delete. */
async function formerNodeRenews(program: Program): Promise<void> {
  const client = connect(program, 'n4', 'n1')
  const lease = await client.acquire('job', LONG)
  await lease.save(1)
  await program.sleep(6_000)
  await moveOn(program, client)
  await lease.release()
  await connect(program, 'n2').deleteLeaseState('job')
  await expectSweep(program)
  await takeTurn(program, 'n3')
}

/** One program saves states under ever new names. */
async function tenantFillsVoters(program: Program): Promise<void> {
  const client = connect(program, 'n4')
  const statesMax = program.nodeOf('n1').host?.replica.options.savedStatesMax ?? 0
  for (let count = 0; count <= statesMax; count++) {
    const saving = client.lead(`tenant/${count}`, (lease) => lease.save(1), { timeout: PROMPT_MS })
    const code = await saving.catch((error: HearsayError) => error.code)
    const expected = count < statesMax ? undefined : 'ERR_LEASE_STATES_FULL'
    if (code !== expected) throw new Violation(BOUNDED, `save ${count + 1} of ${statesMax} gives ${code ?? 'no error'}`)
  }
  await expectFree(program, 'n2', PROMPT_MS)
  await client.deleteLeaseState('tenant/0')
  await save(program, 'n4', 'job')
  await client.leaseStates()
}

async function workAtRandom(program: Program, node: string): Promise<void> {
  const rng = program.rng(`states of ${node}`)
  const client: Client<number> = program.connect([node, ...program.nodes.filter((other) => other !== node)])
  const startMs = program.now()
  const options = { timeout: 3_000 }
  const hold = async (name: string, work: (lease: Lease<number>) => Promise<void>): Promise<void> => {
    const onNoVoters = (): void => void client.admin.autoVoters().catch(ignoreFailedCall)
    const lease = await client.acquire(name, { ...options, leaseMs: 2_000, onNoVoters })
    await work(lease).finally(() => lease.release())
  }
  const calls: readonly ((name: string) => Promise<unknown>)[] = [
    (name) => hold(name, (lease) => lease.save(program.now())),
    (name) => hold(name, () => program.sleep(rng() * 300)),
    (name) => client.deleteLeaseState(name, options),
    () => client.leaseStates(options),
  ]
  for (const [fromMs, untilMs] of BUSY_SPANS_MS) {
    await program.sleep(Math.max(0, startMs + fromMs - program.now()))
    // The second span asks for a sweep, and deletes nothing else.
    const isMarking = fromMs === BUSY_SPANS_MS[1][0]
    if (isMarking) await client.deleteLeaseState(PURGE_LEASE, options).catch(ignoreFailedCall)
    const allowed = isMarking ? calls.slice(-1) : calls
    while (program.now() < startMs + untilMs) {
      await anyOf(rng, allowed)(anyOf(rng, NAMES)).catch(ignoreFailedCall)
      await program.sleep(rng() * 1_000)
    }
  }
  await client.close()
}

function ignoreFailedCall(error: unknown): void {
  if (!(error instanceof HearsayError)) throw error
}

/** Returns the token. */
async function save(program: Program, node: string, name: string): Promise<number> {
  const lease = await connect(program, node).acquire(name)
  await lease.save(1)
  await lease.release()
  await program.sleep(100)
  return lease.token
}

/** Makes the call while the node is cut off. */
async function apart(program: Program, node: string, call: () => Promise<unknown>): Promise<void> {
  const heal = program.partition(
    [node],
    program.nodes.filter((other) => other !== node),
  )
  await call()
  await heal()
}

async function expectSweep(program: Program): Promise<void> {
  await connect(program, 'n2').deleteLeaseState(PURGE_LEASE)
  await program.sleep(SWEPT_MS)
  for (const voter of VOTERS) {
    const deleted = program.nodeOf(voter).host?.status().leaseNames?.deleted
    if (deleted !== 0) throw new Violation(BOUNDED, `${voter} still has ${deleted} tombstones`)
  }
  program.count('sweeps')
}
