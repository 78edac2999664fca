/** Checks each claim of `docs/feature-flags.md` by running its example on real nodes. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, expectTypeOf, it } from 'vitest'
import {
  type Changes,
  changeFlags,
  DEFAULTS,
  isCurrent,
  openFlags,
  readFlag,
} from '../../scripts/examples/typed-flags.ts'
import { freePorts } from '../../scripts/support/free-ports.ts'
import type { Mirror, Store } from '../../src/client/store/store.ts'
import type { HearsayNode } from '../../src/node/create-node.ts'
import { run } from '../cli/command.ts'
import { scratchFolder } from '../support/cleanup.ts'
import { DocPage, ROOT } from '../support/doc-page.ts'
import { eventually, startClient, startCluster, startNode } from '../support/nodes.ts'
import { PATIENCE_MS } from '../support/patience.ts'
import { spawnProgram } from '../support/programs.ts'

/** For waits that can never succeed. */
const BRIEF_MS = 50

function open(kv: Store): Promise<Mirror> {
  return openFlags(kv, PATIENCE_MS)
}

function searchAddress(flags: Mirror): string {
  return `${readFlag(flags, 'searchHost')}:${readFlag(flags, 'searchPort')}`
}

async function unusedAddress(): Promise<string> {
  const [port] = await freePorts(1)
  return `127.0.0.1:${port}`
}

/** Cuts the link between two nodes at both ends. Returns a function that heals the partition. */
async function cut(a: HearsayNode, b: HearsayNode): Promise<() => Promise<unknown>> {
  const ofA = startClient(a.url, { discover: false }).admin
  const ofB = startClient(b.url, { discover: false }).admin
  await Promise.all([ofA.fault([b.name]), ofB.fault([a.name])])
  return () => Promise.all([ofA.fault([]), ofB.fault([])])
}

it('the guide quotes its example', () => {
  const source = readFileSync(join(ROOT, 'scripts/examples/typed-flags.ts'), 'utf8')
  const blocks = new DocPage('docs/feature-flags.md').blocks('typescript')
  const declarations = blocks.flatMap((block) => block.trim().split('\n\n'))
  expect(declarations.length).toBeGreaterThan(4)
  expect(declarations.filter((declaration) => !source.includes(declaration))).toEqual([])
})

describe.each(['an embedded node', 'a client'])('a flag that is read through %s', (kind) => {
  async function start(): Promise<{ kv: Store; flags: Mirror }> {
    const node = await startNode()
    const kv = kind === 'a client' ? startClient(node.url) : node
    return { kv, flags: await open(kv) }
  }

  it('has its default, and the type of its default', async () => {
    const { flags } = await start()
    expect(readFlag(flags, 'searchPort')).toBe(9200)
    expectTypeOf(readFlag(flags, 'searchPort')).toEqualTypeOf<number>()
    // @ts-expect-error: there is no such flag.
    readFlag(flags, 'searchProt')
  })

  it('comes from a mirror that contains only the flags', async () => {
    const { kv, flags } = await start()
    await kv.put('other', 1)
    await changeFlags(kv, { newCheckout: true })
    await eventually(() => flags.has('newCheckout'))
    expect([...flags.keys()]).toEqual(['newCheckout'])
  })

  it('follows a change', async () => {
    const { kv, flags } = await start()
    await changeFlags(kv, { newCheckout: true })
    await eventually(() => readFlag(flags, 'newCheckout'))
  })

  it('has its default if the stored value has another type', async () => {
    const { kv, flags } = await start()
    await kv.put('flags/newCheckout', 'false')
    await eventually(() => flags.has('newCheckout'))
    expect(readFlag(flags, 'newCheckout')).toBe(false)
  })

  it('is current while the mirror runs, and keeps its value after the mirror has ended', async () => {
    const { kv, flags } = await start()
    await changeFlags(kv, { newCheckout: true })
    await eventually(() => readFlag(flags, 'newCheckout'))
    await eventually(() => isCurrent(kv, flags))
    flags.close()
    expect(await flags.closed).toMatchObject({ code: 'ERR_CLOSED' })
    expect(await isCurrent(kv, flags)).toBe(false)
    expect(readFlag(flags, 'newCheckout')).toBe(true)
  })
})

describe('a server that starts alone', () => {
  it('reads the defaults through a client, and the flags once a node is back', async () => {
    const options = { listen: await unusedAddress(), dataDir: scratchFolder() }
    const node = await startNode(options)
    await changeFlags(node, { newCheckout: true })
    await node.close()

    const kv = startClient(node.url)
    const flags = await openFlags(kv, BRIEF_MS)
    expect(readFlag(flags, 'newCheckout')).toBe(false)
    expect(await isCurrent(kv, flags)).toBe(false)
    await startNode(options)
    await eventually(() => readFlag(flags, 'newCheckout'))
  })

  it('reads the flags on the disk of its embedded node, and can change them', async () => {
    const other = await startNode({ dataDir: scratchFolder() })
    const options = { name: 'b', seeds: [other.url], dataDir: scratchFolder() }
    const first = await startNode(options)
    await changeFlags(first, { newCheckout: true })
    await first.close()
    await other.close()

    const node = await startNode(options)
    const flags = await open(node)
    expect(readFlag(flags, 'newCheckout')).toBe(true)
    expect(await isCurrent(node, flags)).toBe(false)
    await changeFlags(node, { searchPort: 1 })
    expect(readFlag(flags, 'searchPort')).toBe(1)
  })

  it('believes that it is current if its node has neither data nor seeds', async () => {
    const node = await startNode()
    const flags = await open(node)
    await eventually(() => isCurrent(node, flags))
  })
})

describe('a server with a new disk', () => {
  /** Starts node b while the only node with the flags is down. */
  async function startWithoutPeers(): Promise<{ node: HearsayNode; restartPeer: () => Promise<HearsayNode> }> {
    const options = { listen: await unusedAddress(), dataDir: scratchFolder() }
    const peer = await startNode(options)
    await changeFlags(peer, { newCheckout: true })
    await peer.close()
    const node = await startNode({ name: 'b', seeds: [peer.url], dataDir: scratchFolder(), joinTimeoutMs: 100 })
    return { node, restartPeer: () => startNode(options) }
  }

  it('has the flags at its start if it reaches a seed', async () => {
    const peer = await startNode()
    await changeFlags(peer, { newCheckout: true })
    const node = await startNode({ name: 'b', seeds: [peer.url], dataDir: scratchFolder(), joinTimeoutMs: 60_000 })
    expect(readFlag(await open(node), 'newCheckout')).toBe(true)
  })

  it('reads the defaults, and is neither current nor ready, until it reaches a seed', async () => {
    const { node, restartPeer } = await startWithoutPeers()
    const flags = await open(node)
    expect(readFlag(flags, 'newCheckout')).toBe(false)
    expect(await isCurrent(node, flags)).toBe(false)
    expect((await fetch(`${node.url.replace('ws', 'http')}/readyz`)).status).toBe(503)
    await restartPeer()
    await eventually(() => readFlag(flags, 'newCheckout'))
    await eventually(() => isCurrent(node, flags))
  })

  it('cannot overwrite the real flags with its defaults', async () => {
    const { node } = await startWithoutPeers()
    const put = node.put('flags/newCheckout', DEFAULTS.newCheckout, { ifVersion: null })
    await expect(put).rejects.toMatchObject({ code: 'ERR_NOT_READY' })
  })

  it('leaves the flags to a running client that reaches only its node', async () => {
    const listen = await unusedAddress()
    const old = await startNode({ listen })
    await changeFlags(old, { newCheckout: true })
    const kv = startClient(old.url)
    const flags = await open(kv)
    expect(readFlag(flags, 'newCheckout')).toBe(true)
    await old.close()
    await startNode({ listen, seeds: [await unusedAddress()], dataDir: scratchFolder(), joinTimeoutMs: 100 })
    expect(await isCurrent(kv, flags)).toBe(false)
    expect(readFlag(flags, 'newCheckout')).toBe(true)
  })
})

describe('during an outage', () => {
  it('a client keeps its flags, knows that they may be outdated, and cannot change them', async () => {
    const node = await startNode()
    await changeFlags(node, { newCheckout: true })
    const kv = startClient(node.url, { timeout: BRIEF_MS })
    const flags = await open(kv)
    await node.close()
    await eventually(() => flags.ageMs > 0)
    expect(readFlag(flags, 'newCheckout')).toBe(true)
    expect(await isCurrent(kv, flags)).toBe(false)
    await expect(changeFlags(kv, { newCheckout: false })).rejects.toMatchObject({ code: 'ERR_UNREACHABLE' })
  })

  it('a client follows the flags on another node', async () => {
    const [a, b] = await startCluster('ab')
    const flags = await open(startClient([a.url, b.url]))
    await a.close()
    await changeFlags(b, { newCheckout: true })
    await eventually(() => readFlag(flags, 'newCheckout'))
  })

  it('no side of a partition is current, although its mirrors have the age 0', async () => {
    const [a, b] = await startCluster('ab', { faults: true })
    const sides = await Promise.all([a, b].map(async (node) => ({ node, flags: await open(node) })))
    for (const { node, flags } of sides) await eventually(() => isCurrent(node, flags))
    const heal = await cut(a, b)
    for (const { node, flags } of sides) await eventually(async () => !(await isCurrent(node, flags)))
    for (const { flags } of sides) expect(flags.ageMs).toBe(0)
    await heal()
    for (const { node, flags } of sides) await eventually(() => isCurrent(node, flags))
  })

  it('a node is not current while another member is down', async () => {
    const a = await startNode()
    const b = await startNode({ name: 'b', seeds: [a.url], dataDir: scratchFolder() })
    const flags = await open(a)
    await eventually(() => isCurrent(a, flags, 2_000))
    await b.close()
    await eventually(async () => !(await isCurrent(a, flags, 2_000)))
  })
})

describe('a change', () => {
  it('appears as a whole in the mirror of another node', async () => {
    const [a, b] = await startCluster('ab')
    const flags = await open(startClient(b.url))
    const seen = new Set<string>()
    flags.subscribe(() => seen.add(searchAddress(flags)))
    for (let port = 1; port <= 50; port++) await changeFlags(a, { searchHost: `s${port}`, searchPort: port })
    await eventually(() => seen.has('s50:50'))
    expect([...seen].filter((address) => !/^s(\d+):\1$/.test(address))).toEqual([])
  })
})

describe('changes on both sides of a partition', () => {
  /** Ada changes flags on one side, then Bob on the other. Resolves when both nodes have both changes. */
  async function conflict(ofAda: Changes, ofBob: Changes): Promise<{ nodes: HearsayNode[]; a: HearsayNode }> {
    const [a, b] = await startCluster('ab', { faults: true, historyPrefixes: ['flags/'] })
    const heal = await cut(a, b)
    await changeFlags(a, ofAda)
    // A value that has expired proves that the clocks have advanced, so Bob's change is the later one.
    await b.put('tick', true, { ttl: 5 })
    await eventually(() => !b.hasSync('tick'))
    await changeFlags(b, ofBob)
    await heal()
    const count = Object.keys(ofAda).length + Object.keys(ofBob).length
    for (const node of [a, b]) await eventually(() => node.status().keyHistory?.revisions === count)
    return { nodes: [a, b], a }
  }

  const OF_ADA = { searchHost: 'search-2', searchPort: 9201 }
  const OF_BOB = { searchPort: 9300 }

  it('can combine to values that nobody chose', async () => {
    const { nodes } = await conflict(OF_ADA, OF_BOB)
    for (const node of nodes) expect(searchAddress(await open(node))).toBe('search-2:9300')
  })

  it('do not combine if both write the same flags', async () => {
    const { nodes } = await conflict(OF_ADA, { searchPort: 9300, searchHost: 'search-1' })
    for (const node of nodes) expect(searchAddress(await open(node))).toBe('search-1:9300')
  })

  it('are reported as a lost update', async () => {
    const { nodes } = await conflict(OF_ADA, OF_BOB)
    expect(nodes.flatMap((node) => node.conflicts()).map(({ key }) => key)).toContain('flags/searchPort')
  })

  it('revert to the value of the other side', async () => {
    const { a } = await conflict(OF_ADA, OF_BOB)
    await run(['revert', 'flags/', '--since', '1h', '--by', 'b', '--yes', '--url', a.url])
    expect(searchAddress(await open(a))).toBe('search-2:9201')
  })
})

it('flags-tool changes and shows flags', async () => {
  const node = await startNode()
  const tool = async (...args: string[]): Promise<string> => {
    const file = join(ROOT, 'dist/scripts/examples/flags-tool.js')
    const program = spawnProgram(process.execPath, [file, ...args], { env: { HEARSAY_URL: node.url } })
    expect((await program.ended).code).toBe(0)
    return program.stdout.text.trim()
  }
  await tool('change', '{"searchHost":"search-2","searchPort":9201}')
  await eventually(async () => (await tool('show')) === 'newCheckout: false\nsearchHost: search-2\nsearchPort: 9201')
})
