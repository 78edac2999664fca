/** The steps from which the staged races around leases are built. They use four nodes and the lease `job`. */

import type { Client } from '../../src/client/client.ts'
import type { Lease, LeaseOptions } from '../../src/client/leases/lease.ts'
import { type Invariant, Violation } from '../history/violation.ts'
import type { Program } from '../program/program.ts'

export const VOTERS: readonly string[] = ['n1', 'n2', 'n3']
/** The nodes have met by this time. */
export const FORMED_MS = 1_000
/** A lease so long that no wait for its expiry can pass for a prompt grant. */
export const LONG: LeaseOptions = { leaseMs: 60_000 }
export const PROMPT_MS = 1_500
const FREE_LEASE: Invariant = { id: 'I29', rule: 'a lease that nobody holds or awaits is granted promptly' }

/** The client goes to its next address, and its node does not notice. */
export async function moveOn(program: Program, client: Client<number>): Promise<void> {
  program.machineOf(client).halfOpen()
  await program.sleep(600)
}

/** Another client waits for the lease, so that I28 compares it with the earlier holders. */
export async function takeTurn(program: Program, node: string): Promise<Lease<number>> {
  const lease = await connect(program, node).acquire('job', LONG)
  await lease.release()
  return lease
}

export function connect(program: Program, ...nodes: readonly string[]): Client<number> {
  return program.connect<number>(nodes, { discover: false })
}

export async function setVoters(program: Program): Promise<void> {
  await connect(program, 'n2').admin.setVoters(VOTERS)
  await program.sleep(500)
}

export async function expectFree(program: Program, node: string, withinMs: number): Promise<void> {
  const asked = connect(program, node).acquire('job', { ...LONG, timeout: withinMs })
  const lease = await asked.catch(({ message }: Error) => {
    throw new Violation(FREE_LEASE, `nobody counts on job, but ${message}`)
  })
  await lease.release()
}
