/** Real nodes that follow the deployment files form a cluster, and survive updates. */

import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect } from 'vitest'
import { freePorts } from '../../scripts/support/free-ports.ts'
import type { Client } from '../../src/client/client.ts'
import { eventually, startClient } from '../support/nodes.ts'
import { collect } from '../support/store-suite.ts'
import { itNeeds } from '../support/system.ts'
import { type Container, Containers, passes } from './containers.ts'
import type { ContainerSpec } from './deploy-files.ts'
import { SECRET, SPECS } from './deploy-setup.ts'

const WRITE_EVERY_MS = 20
/** Long enough for a busy machine. */
const CALL_TIMEOUT_MS = 60_000
const ENGINES = Object.keys(SPECS) as (keyof typeof SPECS)[]

async function specsOf(engine: keyof typeof SPECS): Promise<ContainerSpec[]> {
  const [port = 0] = await freePorts(1)
  return SPECS[engine](port)
}

function clientOf(url: string): Client<number> {
  return startClient<number>(url, { secret: SECRET, discover: false, timeout: CALL_TIMEOUT_MS })
}

/** Resolves when the node has links to both others, and returns what it knows of the cluster. */
async function viewOf({ url }: Container) {
  const kv = clientOf(url)
  await eventually(async () => (await kv.admin.members()).filter(({ linked }) => linked).length === 2)
  const view = { status: await kv.admin.status(), members: await kv.admin.members() }
  await kv.close()
  return view
}

async function deploy(
  engine: keyof typeof SPECS,
): Promise<{ containers: Containers; started: Container[]; kv: Client<number> }> {
  const containers = new Containers()
  // An update begins with the last pod. In this order, the service always leads to the pod that stops next.
  const specs = (await specsOf(engine)).toReversed()
  const started = await Promise.all(specs.map((spec) => containers.start(spec)))
  const kv = clientOf(await containers.openService())
  await eventually(async () => (await kv.admin.status()).voters.length === 3)
  return { containers, started, kv }
}

describe('real nodes', () => {
  itNeeds('linux').each(ENGINES)('form a cluster that outlasts their replacement under %s', async (engine) => {
    const { containers, started, kv } = await deploy(engine)
    await kv.put('stock', 1, { agree: true })
    for (const container of started) {
      const { spec, url, process } = container
      const { status } = await viewOf(container)
      expect(status.name).toBe(spec.name)
      expect(status.voters).toEqual(started.map(({ spec }) => spec.name).toSorted())
      expect(spec.dns.names).toContain(new URL(status.address).hostname)
      expect(Math.floor((status.memory?.ownLimitBytes ?? 0) / 2 ** 20)).toBe(627)
      expect(await passes(container, spec.liveness)).toBe(true)
      expect((await fetch(`${url.replace('ws:', 'http:')}/kv/stock`)).status).toBe(401)
      expect(process.stderr.text).not.toMatch(/HEARSAY_/)
    }

    await Promise.all(started.map((container) => containers.stop(container)))
    await Promise.all(started.map(({ spec }) => containers.start(spec)))
    expect(await kv.update('stock', (stock = 0) => stock + 1)).toBe(2)
  })

  itNeeds('linux')('accept every write during a rolling update under Kubernetes, and lose none', async () => {
    const { containers, started, kv } = await deploy('Kubernetes')
    let isUpdating = true
    const update = async (): Promise<void> => {
      for (const old of started) {
        expect(await containers.stop(old)).toEqual({ code: 0, signal: null })
        // The other two voters are a quorum.
        await kv.update('restarts', (count = 0) => count + 1)
        await containers.start(old.spec)
        // The manifest prescribes this pause, and the test shows that it is long enough.
        await sleep(old.spec.minReadyMs)
      }
    }
    const write = async (): Promise<number> => {
      let count = 0
      for (; isUpdating; count++) {
        await kv.put(`written/${count}`, count)
        await sleep(WRITE_EVERY_MS)
      }
      return count
    }
    const [count] = await Promise.all([write(), update().finally(() => (isUpdating = false))])

    expect(await kv.get('restarts', { agree: true })).toBe(started.length)
    for (const container of containers.running) {
      const { members } = await viewOf(container)
      expect(members.map(({ status }) => status)).toEqual(['alive', 'alive', 'alive'])
      const local = clientOf(container.url)
      await eventually(async () => (await collect(local.scan('written/'))).length === count)
    }
  })
})
