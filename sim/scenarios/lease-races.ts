/**
 * Races around the leases of clients, one for each seed. Random faults practically never produce them, because each needs
 * several events within one round trip or one lease time. I28 judges mutual exclusion and saved state.
 */

import type { Client } from '../../src/client/client.ts'
import { between } from '../faults/family/draw.ts'
import { type Invariant, Violation } from '../history/violation.ts'
import type { Program } from '../program/program.ts'
import { planWith, type StoryFamily } from './scenario.ts'

const VOTERS = ['n1', 'n2', 'n3']
/** The nodes have met by this time. */
const FORMED_MS = 1_000
/** A lease so long that no wait for its expiry can pass for a prompt grant. */
const LONG = { leaseMs: 60_000 }
const PROMPT_MS = 1_500
const FREE_LEASE: Invariant = { id: 'I29', rule: 'a lease that nobody holds or awaits is granted promptly' }

type Race = (program: Program) => Promise<void>

const RACES: readonly Race[] = [waiterGivesUp]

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

function connect(program: Program, ...nodes: readonly string[]): Client<number> {
  return program.connect<number>(nodes, { discover: false })
}

async function setVoters(program: Program): Promise<void> {
  await connect(program, 'n2').admin.setVoters(VOTERS)
  await program.sleep(500)
}

async function expectFree(program: Program, node: string, withinMs: number): Promise<void> {
  const asked = connect(program, node).acquire('job', { ...LONG, timeout: withinMs })
  const lease = await asked.catch(({ message }: Error) => {
    throw new Violation(FREE_LEASE, `nobody counts on job, but ${message}`)
  })
  await lease.release()
}
