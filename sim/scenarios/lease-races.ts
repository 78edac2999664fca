/**
 * Races around the leases of clients, one for each seed. Random faults practically never produce them, because each needs
 * several events within one round trip or one lease time. I28 judges mutual exclusion and saved state.
 */

import type { Lease } from '../../src/client/leases/lease.ts'
import type { LeaseListener } from '../../src/core/protocol/step.ts'
import type { Halt } from '../cluster/client-machine.ts'
import { between } from '../faults/family/draw.ts'
import { type Invariant, Violation } from '../history/violation.ts'
import type { Program } from '../program/program.ts'
import { connect, expectFree, FORMED_MS, LONG, moveOn, PROMPT_MS, setVoters, takeTurn, VOTERS } from './lease-moves.ts'
import { planWith, type StoryFamily } from './scenario.ts'

const KEPT_LEASE: Invariant = { id: 'I28', rule: 'a client keeps its lease while it reaches a node with a quorum' }
const TRUE_TOKEN: Invariant = { id: 'I28', rule: 'a fencing token comes from the voters' }

type Race = (program: Program) => Promise<void>

/** The search for a planted bug tries every twelfth seed, and so stays with its race. */
const RACES: readonly Race[] = [
  formerNodeMissesDeadline,
  waiterGivesUp,
  resumptionIsInterrupted,
  resumptionIsOvertaken,
  voteOutlivesProcess,
  (program) => holderWakesUp(program, 'suspended'),
  (program) => holderWakesUp(program, 'stopped'),
  tokenIsWrong,
  resumptionAwaitsVoters,
  (program) => releaseMeetsFailover(program, 'crash'),
  (program) => releaseMeetsFailover(program, 'stop'),
  formerNodeMissesRelease,
]

export const leaseRaces: StoryFamily = {
  name: 'lease-races',
  text: 'Each seed stages one race around the lease of a client. There is one holder at a time, no saved state is lost, and a free lease is granted.',
  draw: (seed) => planWith({ seed, nodes: 4, clients: 0, lengthMs: 2_000, steps: [] }),
  async program(program) {
    await program.sleep(FORMED_MS + between(program.random, 0, 1_000))
    await RACES[program.seed % RACES.length]?.(program)
  },
}

/** The voters reserve a released lease for a waiter, just as that gives up. */
async function waiterGivesUp(program: Program): Promise<void> {
  await setVoters(program)
  const client = connect(program, 'n1')
  const lease = await client.acquire('job', LONG)
  const impatient = new AbortController()
  client.acquire('job', { ...LONG, signal: impatient.signal }).catch(() => {})
  await program.sleep(500)
  void lease.release()
  impatient.abort()
  await program.sleep(100)
  await expectFree(program, 'n2', PROMPT_MS)
}

/** The holder's node hears no votes, and reaches its deadline just after the client has moved without a word. */
async function formerNodeMissesDeadline(program: Program): Promise<void> {
  await setVoters(program)
  const client = connect(program, 'n1', 'n4')
  const lease = await client.acquire('job', { leaseMs: 4_000 })
  const waiting = takeTurn(program, 'n3')
  for (const voter of ['n2', 'n3']) program.hold(voter, 'n1')
  await program.sleep(lease.leftMs - 500)
  program.machineOf(client).halfOpen()
  await program.sleep(1_500)
  await program.heal()
  await program.sleep(1_000)
  await releaseKept(lease)
  await waiting
}

/** A resumed candidate still lacks its votes when its node stops, or its session ends. The client then stays away. */
async function resumptionIsInterrupted(program: Program): Promise<void> {
  await setVoters(program)
  const client = connect(program, 'n1', 'n4')
  await client.acquire('job', { leaseMs: 4_000 })
  const waiting = takeTurn(program, 'n3')
  for (const voter of VOTERS) program.hold(voter, 'n4')
  await moveOn(program, client)
  if (program.random() < 0.5) void program.stop('n4')
  else program.breakLink(client)
  program.disconnect(client)
  await waiting
}

/** A resumption stalls, a second one overtakes it, and the first then arrives between two saves. */
async function resumptionIsOvertaken(program: Program): Promise<void> {
  await setVoters(program)
  const client = connect(program, 'n1', 'n4', 'n2')
  const lease = await client.acquire('job', LONG)
  await lease.save(1)
  const ends = VOTERS.map((voter) => program.hold('n4', voter))
  await moveOn(program, client)
  await moveOn(program, client)
  await lease.save(2)
  for (const end of ends) end()
  await program.sleep(300)
  await lease.save(3)
  await releaseKept(lease)
  await takeTurn(program, 'n3')
}

/** A slow disk delays a vote until the holder's node has restarted and resumed the lease. That node is then cut off. */
async function voteOutlivesProcess(program: Program): Promise<void> {
  await setVoters(program)
  const lease = await connect(program, 'n1').acquire('job')
  await program.sleep(20_000)
  const speedUp = program.nodeOf('n3').disk.slowSyncs(4_000)
  await lease.save(1)
  await program.stop('n1')
  await program.start('n1')
  await program.sleep(3_000)
  speedUp()
  await program.sleep(9_000)
  expectKept(lease)
  program.partition(['n1'], ['n2', 'n3', 'n4'])
  await takeTurn(program, 'n2')
}

/** A holder's machine halts during a save, and continues when a successor has come and gone. */
async function holderWakesUp(program: Program, halt: Halt): Promise<void> {
  await setVoters(program)
  const client = connect(program, 'n1')
  const lease = await client.acquire('job', { leaseMs: 4_000 })
  // A holder that has not saved yet accepts a state from before its grant.
  if (program.random() < 0.5) await lease.save(1)
  program.breakLink(client)
  lease.save(2).catch(() => {})
  const wake = program.machineOf(client).halt(halt)
  const successor = await connect(program, 'n2').acquire('job', LONG)
  // Without a new state, only the clocks can tell the holder.
  if (halt === 'stopped' || program.random() < 0.5) await successor.save(100)
  await successor.release()
  wake()
  await program.sleep(2_000)
  await lease.release()
  await takeTurn(program, 'n3')
}

/** A client that was written by hand resumes a lease with the greatest safe integer as its token. */
async function tokenIsWrong(program: Program): Promise<void> {
  await setVoters(program)
  const before = await takeTurn(program, 'n1')
  let isBelieved = false
  const claim = { attempt: 7, token: Number.MAX_SAFE_INTEGER, generation: 1 }
  const hear: LeaseListener = (event) => {
    isBelieved ||= !(event instanceof Error) && event.kind === 'resumed'
  }
  const handle = program.nodeOf('n1').host?.leases.resume('job', 2_000, claim, hear, 'by hand')
  await program.sleep(500)
  if (isBelieved) throw new Violation(TRUE_TOKEN, `n1 renews job with the token ${claim.token}`)
  void handle?.resign()
  const after = await takeTurn(program, 'n2')
  if (after.token > before.token + 10) throw new Violation(TRUE_TOKEN, `${after.token} follows ${before.token}`)
}

/** The holder resumes at a node that does not know the voters yet, and is killed just before that node learns of them. */
async function resumptionAwaitsVoters(program: Program): Promise<void> {
  for (const voter of VOTERS) program.hold(voter, 'n4')
  await setVoters(program)
  const client = connect(program, 'n1', 'n4')
  await client.acquire('job', { leaseMs: 2_000 })
  await moveOn(program, client)
  program.machineOf(client).kill()
  await program.sleep(50)
  await program.heal()
  await program.sleep(100)
  await expectFree(program, 'n2', 4_000)
}

/** The client releases its lease before it knows that its node is gone or stopping, and then closes. */
async function releaseMeetsFailover(program: Program, end: 'crash' | 'stop'): Promise<void> {
  await setVoters(program)
  const client = connect(program, 'n1', 'n2')
  const lease = await client.acquire('job', LONG)
  void program[end]('n1')
  if (program.random() < 0.5) await program.sleep(between(program.random, 0, 100))
  await lease.release()
  await client.close()
  await expectFree(program, 'n3', PROMPT_MS)
}

/** The client moves without a word, and releases its lease before the former node renews it once more. Only a voter gets the release. */
async function formerNodeMissesRelease(program: Program): Promise<void> {
  await setVoters(program)
  const client = program.random() < 0.5 ? connect(program, 'n1', 'n4') : connect(program, 'n4', 'n1')
  const lease = await client.acquire('job', { leaseMs: 9_000 })
  await program.sleep(1_000)
  await moveOn(program, client)
  await releaseKept(lease)
  await program.sleep(2_500)
  await expectFree(program, 'n3', PROMPT_MS)
}

function expectKept({ isHeld, name }: Lease<number>): void {
  if (!isHeld) throw new Violation(KEPT_LEASE, `the holder has lost ${name}`)
}

function releaseKept(lease: Lease<number>): Promise<void> {
  expectKept(lease)
  return lease.release()
}
