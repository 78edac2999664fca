/** One DNS name leads both to a running cluster and to new nodes that it rejects. They must not form a second cluster. */

import { expect, it } from 'vitest'
import type { Disk, Transport } from '../../src/core/ports.ts'
import { command, DiskStage, NO_OP_EVENTS, put, START_ALONE, type Started } from '../host/disk-stage.ts'

const NEW = ['a', 'b', 'c']

/** Starts a node with `startAlone`, whose seed `pods` leads to these machines in turn. */
function startPod(stage: DiskStage, name: string, machines: readonly string[], disk?: Disk): Started {
  let dials = 0
  const nextMachine = (): string => (machines.length === 0 ? 'down' : (machines[dials++ % machines.length] ?? ''))
  const transport: Transport = {
    machinesAt: () => (dials === 0 ? 0 : machines.length),
    dial: (address, events) => stage.net.dial(address === 'pods' ? nextMachine() : address, events),
  }
  return stage.host(name, disk, ['pods'], { transport, ...START_ALONE })
}

function stageWithCluster(): DiskStage {
  const stage = new DiskStage()
  stage.host('old', undefined, [], { cluster: 'other' })
  return stage
}

async function expectOutside(stage: DiskStage, pods: readonly Started[]): Promise<void> {
  for (const { host } of pods) command(host, { kind: 'autoVoters' })
  await stage.time.advance(10_000)
  expect(pods.some(({ host }) => host.hasVoters)).toBe(false)
  expect(pods.some(({ host }) => host.replica.run.isEstablished)).toBe(false)
}

it('holds back a later pod that first reaches a rejected one', async () => {
  const stage = stageWithCluster()
  const pods: Started[] = []
  for (const name of NEW) {
    pods.push(startPod(stage, name, [...NEW, 'old']))
    await stage.time.advance(6_000)
  }
  await expectOutside(stage, pods)
})

it('holds back a pod that restarts with a write', async () => {
  const stage = stageWithCluster()
  const disk = stage.disk()
  const others = ['a', 'b'].map((name) => startPod(stage, name, ['old', ...NEW]))
  const { host } = startPod(stage, 'c', ['old', ...NEW], disk.mount())
  await stage.time.advance(6_000)
  put(host, 'k', 'v')
  await stage.time.advance(1_000)
  host.close(() => {})
  await stage.time.advance(4_000)
  const restarted = startPod(stage, 'c', [...NEW, 'old'], disk.mount())
  await stage.time.advance(6_000)
  await expectOutside(stage, [...others, restarted])
})

it('renews the rejection although most addresses lead to new pods', async () => {
  const stage = stageWithCluster()
  const pods = NEW.map((name) => startPod(stage, name, ['old', ...NEW, ...NEW, ...NEW, ...NEW]))
  await stage.time.advance(150_000)
  await expectOutside(stage, pods)
})

it('holds back pods that do not trust the certificate of the cluster', async () => {
  const stage = new DiskStage()
  stage.net.listen('old', (link) => {
    link.failOther('self-signed certificate', { kind: 'mismatch' })
    return NO_OP_EVENTS
  })
  const pods = NEW.map((name) => startPod(stage, name, ['old', ...NEW]))
  await stage.time.advance(6_000)
  await expectOutside(stage, pods)
})

it('lets the pods of a new cluster become ready promptly, although one is down', async () => {
  const stage = new DiskStage()
  const pods = NEW.map((name) => startPod(stage, name, [...NEW, 'down']))
  await stage.time.advance(3_000)
  expect(pods.every(({ host }) => host.replica.run.isEstablished)).toBe(true)
})

it('selects one set of voters if the name resolves late, and first leads each pod to itself', async () => {
  const stage = new DiskStage()
  const answers = NEW.map((): string[] => [])
  const pods = NEW.map((name, at) => startPod(stage, name, answers[at] ?? []))
  await stage.time.advance(10_000)
  for (const { host } of pods) command(host, { kind: 'autoVoters' })
  for (const [at, name] of NEW.entries()) answers[at]?.push(name, 'down', 'down', ...NEW)
  const lists = new Set<string>()
  for (let ms = 0; ms < 20_000; ms += 20) {
    if (ms === 10_000) for (const { host } of pods) command(host, { kind: 'autoVoters' })
    await stage.time.advance(20)
    for (const { host } of pods) lists.add(host.replica.voting.election.seats.holders.map(({ node }) => node).join())
  }
  expect([...lists]).toEqual(['', 'a,b,c'])
})

it('does not make a node that has never reached its seed ready by a write and a restart', async () => {
  const stage = new DiskStage()
  const disk = stage.disk()
  const { host } = startPod(stage, 'a', ['down'], disk.mount())
  await stage.time.advance(6_000)
  put(host, 'k', 'v')
  await stage.time.advance(1_000)
  host.close(() => {})
  await stage.time.advance(1_000)
  await expectOutside(stage, [startPod(stage, 'a', ['down'], disk.mount())])
})
