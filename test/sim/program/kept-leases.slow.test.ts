/** A client keeps its lease through everyday events, and a holder that is gone loses it as quickly as ever. */

import { describe, expect, it } from 'vitest'
import type { Program } from '../../../sim/program/program.ts'
import type { Client } from '../../../src/client/client.ts'
import { holds } from './simulate-setup.ts'

const NODES = ['n1', 'n2', 'n3']
const LEASE_MS = 10_000

type Fault = (program: Program, client: Client<number>) => unknown

async function run(seed: number, workload: (program: Program) => Promise<void>, nodes = 3): Promise<void> {
  await holds({ seed, nodes, seconds: 1, likeLocal: true, workload: (cluster) => workload(cluster as Program) })
}

async function restart(program: Program, name: string, how: 'stop' | 'crash'): Promise<void> {
  await program[how](name)
  await program.sleep(500)
  await program.start(name)
}

/** The holder saves all the time, and a rival waits. The lease must outlast the fault by more than its lease time. */
async function expectKept(program: Program, client: Client<number>, fault: Fault): Promise<void> {
  const lease = await client.acquire('job')
  const waiting = program.connect<number>('n3').acquire('job')
  let saved = 0
  let isOver = false
  const save = async (): Promise<void> => {
    for (; !isOver; saved++) await lease.save(saved + 1).then(() => program.sleep(50 * program.random()))
  }
  const saving = save()
  const strike = async (): Promise<void> => {
    await program.sleep(LEASE_MS * program.random())
    await fault(program, client)
    await program.sleep(1.3 * LEASE_MS)
    isOver = true
  }
  await Promise.all([saving, strike()])
  expect(lease.isHeld).toBe(true)
  await lease.release()
  const releasedMs = program.now()
  expect((await waiting).state).toBe(saved)
  expect(program.now() - releasedMs).toBeLessThan(1_000)
}

describe.each([1, 2])('a client keeps its lease and loses no save (seed %i)', (seed) => {
  it.each<[string, Fault]>([
    ['stops', (program) => program.stop('n1')],
    ['crashes', (program) => program.crash('n1')],
    ['leaves', (_, client) => client.admin.leave()],
    ['is reset', (program, client) => program.breakLink(client)],
    ['does not notice its move', (program, client) => program.machineOf(client).halfOpen()],
    [
      'and all others restart in turn',
      async (program) => {
        for (const name of NODES) await restart(program, name, 'stop')
      },
    ],
  ])('when its node %s', (_, fault) =>
    run(seed, (program) => expectKept(program, program.connect(NODES, { discover: false }), fault)),
  )

  it('through nodes that it has only discovered', () =>
    run(seed, (program) =>
      expectKept(program, program.connect('n1'), async () => {
        for (const name of NODES) await restart(program, name, 'crash').then(() => program.sleep(3_000))
      }),
    ))

  it('when its only address restarts', () =>
    run(seed, (program) =>
      expectKept(program, program.connect('n1', { discover: false }), () => restart(program, 'n1', 'crash')),
    ))

  it('when its next node has no quorum', () =>
    run(
      seed,
      async (program) => {
        await program.connect('n2').admin.setVoters(NODES)
        program.partition(NODES, ['n4'])
        await program.sleep(10_000)
        await expectKept(program, program.connect(['n1', 'n4', 'n2'], { discover: false }), () => program.crash('n1'))
      },
      4,
    ))
})

it.each([4_000, 10_000, 60_000])('lead runs a job once that blocks for half of a lease of %i ms', (leaseMs) =>
  run(1, async (program) => {
    const client = program.connect('n1', { discover: false })
    let starts = 0
    const work = async (): Promise<void> => {
      starts++
      if (starts > 1) return
      for (let block = 0; block < (leaseMs < 60_000 ? 20 : 5); block++) {
        await program.sleep(leaseMs * (0.1 + 0.4 * program.random()))
        await program.sleep(leaseMs / 2).then(program.machineOf(client).halt('frozen'))
      }
    }
    await client.lead('job', work, { leaseMs })
    expect(starts).toBe(1)
  }),
)

it.each<[string, Fault]>([
  ['killed', (program, client) => program.machineOf(client).kill()],
  ['frozen', (program, client) => program.machineOf(client).halt('frozen')],
  ['cut off', (program, client) => program.disconnect(client)],
])('a holder that is %s after a failover is replaced within 1.6 lease times', (_, fault) =>
  run(1, async (program) => {
    const client = program.connect<number>(NODES, { discover: false })
    await client.acquire('job')
    program.breakLink(client)
    await program.sleep(2_000)
    fault(program, client)
    await program.connect('n3').acquire('job', { timeout: 1.6 * LEASE_MS })
  }),
)

it.each([1, 2, 3])('a lease of 30 s outlasts a node that hangs: seed %i', (seed) =>
  run(seed, async (program) => {
    const lease = await program.connect(NODES, { discover: false }).acquire('job', { leaseMs: 30_000 })
    await program.sleep(10_000 * program.random())
    program.pause('n1')
    await program.sleep(35_000)
    expect(lease.isHeld).toBe(true)
  }),
)

it.each([1, 2])('a resumed lease wins back the vote of a voter that many waiters ask for: seed %i', (seed) =>
  run(seed, async (program) => {
    const client = program.connect('n1', { discover: false })
    await client.admin.setVoters(NODES)
    const lease = await client.acquire('job')
    for (let waiter = 0; waiter < 12; waiter++) {
      const rival = program.connect(waiter % 2 === 0 ? 'n3' : 'n1', { discover: false })
      rival.acquire('job').catch(() => {})
      await program.sleep(LEASE_MS / 36)
    }
    program.breakLink(client)
    await program.sleep(2_000)
    program.partition(['n1', 'n2'], ['n3'])
    await program.sleep(1.5 * LEASE_MS)
    await program.heal()
    await program.sleep(LEASE_MS)
    await program.crash('n2')
    await program.sleep(1.5 * LEASE_MS)
    expect(lease.isHeld).toBe(true)
  }),
)

it('a save fails at the deadline if no node returns, and may have been applied', () =>
  run(1, async (program) => {
    const lease = await program.connect('n1', { discover: false }).acquire('job')
    void program.crash('n1')
    await expect(lease.save(1)).rejects.toMatchObject({ code: 'ERR_LEASE_LOST', maybeApplied: true })
  }))

describe('without a node', () => {
  it.each([
    ['has noticed', 0],
    ['has not noticed', 500],
  ])('release and close return promptly, if the client %s', (noticed, releaseMsMax) =>
    run(1, async (program) => {
      const client = program.connect('n1', { discover: false })
      const lease = await client.acquire('job')
      const crashed = program.crash('n1')
      if (noticed === 'has noticed') await crashed
      const beganMs = program.now()
      await lease.release()
      expect(program.now() - beganMs).toBeLessThanOrEqual(releaseMsMax)
      await client.close()
      expect(program.now() - beganMs).toBeLessThan(600)
    }),
  )

  it('a release takes effect when the client has reconnected', () =>
    run(1, async (program) => {
      const lease = await program.connect('n1', { discover: false }).acquire('job', { leaseMs: 60_000 })
      await program.crash('n1')
      await lease.release()
      await program.sleep(6_000)
      await program.start('n1')
      await program.connect('n2').acquire('job', { timeout: 10_000 })
    }))
})
