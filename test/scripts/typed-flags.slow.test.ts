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
  readHistory,
  rollBack,
} from '../../scripts/examples/typed-flags.ts'
import { freePorts } from '../../scripts/support/free-ports.ts'
import type { Mirror, Store } from '../../src/client/store/store.ts'
import type { HearsayNode } from '../../src/node/create-node.ts'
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

async function authors(kv: Store): Promise<string[]> {
  return (await readHistory(kv)).map(({ author }) => author)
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
  expect(declarations.length).toBeGreaterThan(5)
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
    await changeFlags(kv, 'ada', { newCheckout: true })
    await eventually(() => flags.has('newCheckout'))
    expect([...flags.keys()]).toEqual(['newCheckout'])
  })

  it('follows a change', async () => {
    const { kv, flags } = await start()
    await changeFlags(kv, 'ada', { newCheckout: true })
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
    await changeFlags(kv, 'ada', { newCheckout: true })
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
    await changeFlags(node, 'ada', { newCheckout: true })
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
    await changeFlags(first, 'ada', { newCheckout: true })
    await first.close()
    await other.close()

    const node = await startNode(options)
    const flags = await open(node)
    expect(readFlag(flags, 'newCheckout')).toBe(true)
    expect(await isCurrent(node, flags)).toBe(false)
    await changeFlags(node, 'ada', { searchPort: 1 })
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
    await changeFlags(peer, 'ada', { newCheckout: true })
    await peer.close()
    const node = await startNode({ name: 'b', seeds: [peer.url], dataDir: scratchFolder(), joinTimeoutMs: 100 })
    return { node, restartPeer: () => startNode(options) }
  }

  it('has the flags at its start if it reaches a seed', async () => {
    const peer = await startNode()
    await changeFlags(peer, 'ada', { newCheckout: true })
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

  it('overwrites the real flags if it stores its defaults', async () => {
    const { node, restartPeer } = await startWithoutPeers()
    await node.put('flags/newCheckout', DEFAULTS.newCheckout, { ifVersion: null })
    const peer = await restartPeer()
    await eventually(() => peer.getSync('flags/newCheckout') === false)
  })

  it('gives the defaults to a running client that reaches only its node', async () => {
    const listen = await unusedAddress()
    const old = await startNode({ listen })
    await changeFlags(old, 'ada', { newCheckout: true })
    const kv = startClient(old.url)
    const flags = await open(kv)
    expect(readFlag(flags, 'newCheckout')).toBe(true)
    await old.close()
    await startNode({ listen, seeds: [await unusedAddress()], dataDir: scratchFolder(), joinTimeoutMs: 100 })
    await eventually(() => !readFlag(flags, 'newCheckout'))
    expect(await isCurrent(kv, flags)).toBe(false)
  })
})

describe('during an outage', () => {
  it('a client keeps its flags, knows that they may be outdated, and cannot change them', async () => {
    const node = await startNode()
    await changeFlags(node, 'ada', { newCheckout: true })
    const kv = startClient(node.url, { timeout: BRIEF_MS })
    const flags = await open(kv)
    await node.close()
    await eventually(() => flags.ageMs > 0)
    expect(readFlag(flags, 'newCheckout')).toBe(true)
    expect(await isCurrent(kv, flags)).toBe(false)
    await expect(changeFlags(kv, 'ada', { newCheckout: false })).rejects.toMatchObject({ code: 'ERR_UNREACHABLE' })
  })

  it('a client follows the flags on another node', async () => {
    const [a, b] = await startCluster('ab')
    const flags = await open(startClient([a.url, b.url]))
    await a.close()
    await changeFlags(b, 'ada', { newCheckout: true })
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
    for (let port = 1; port <= 50; port++) await changeFlags(a, 'ada', { searchHost: `s${port}`, searchPort: port })
    await eventually(() => seen.has('s50:50'))
    expect([...seen].filter((address) => !/^s(\d+):\1$/.test(address))).toEqual([])
  })

  it('has a record with the old and new values, which expires after 90 days', async () => {
    const node = await startNode()
    await changeFlags(node, 'ada', { searchPort: 1 })
    const after = { searchHost: 's2', searchPort: 2 }
    const id = await changeFlags(node, 'bob', after)
    const [, record] = await readHistory(node)
    expect(record).toMatchObject({ id, author: 'bob', before: { searchHost: null, searchPort: 1 }, after })
    const entry = await node.getEntry(`flag-history/${id}`)
    const lifetimeMs = (entry?.expiresAt ?? 0) - Date.parse(record?.at ?? '')
    expect(Math.round(lifetimeMs / 86_400_000)).toBe(90)
  })

  it('fails without a record if a concurrent change on the same node came first', async () => {
    const node = await startNode()
    const outcomes = await Promise.allSettled([
      changeFlags(node, 'ada', { searchPort: 1 }),
      changeFlags(node, 'bob', { searchPort: 2 }),
    ])
    expect(outcomes).toMatchObject([{ status: 'fulfilled' }, { reason: { code: 'ERR_VERSION_CHANGED' } }])
    expect(await authors(node)).toEqual(['ada'])
  })

  it('and its record are written together or not at all', async () => {
    const node = await startNode({ valueBytesMax: 1_024 })
    const oversizedAuthor = 'a'.repeat(2_000)
    const change = changeFlags(node, oversizedAuthor, { newCheckout: true })
    await expect(change).rejects.toMatchObject({ code: 'ERR_VALUE_TOO_LARGE' })
    expect(await node.count()).toBe(0)
  })

  it('has no record if it is a plain put', async () => {
    const node = await startNode()
    await node.put('flags/newCheckout', true)
    expect(await readHistory(node)).toEqual([])
  })
})

describe('a rollback', () => {
  it('restores values and defaults, is recorded, and can be rolled back', async () => {
    const node = await startNode()
    const flags = await open(node)
    await changeFlags(node, 'ada', { searchPort: 1 })
    const change = await changeFlags(node, 'bob', { searchHost: 's2', searchPort: 2 })
    const rollback = await rollBack(node, 'eve', change)
    expect(searchAddress(flags)).toBe('search-1:1')
    expect(await authors(node)).toEqual(['ada', 'bob', 'eve'])
    await rollBack(node, 'eve', rollback)
    expect(searchAddress(flags)).toBe('s2:2')
  })

  it('overwrites later changes of its own flags, and of no others', async () => {
    const node = await startNode()
    const flags = await open(node)
    const change = await changeFlags(node, 'ada', { searchPort: 1 })
    await changeFlags(node, 'bob', { searchHost: 's2', searchPort: 2 })
    await rollBack(node, 'eve', change)
    expect(searchAddress(flags)).toBe('s2:9200')
  })
})

describe('changes on both sides of a partition', () => {
  /** Ada changes flags on one side, then Bob on the other. Resolves when both nodes have both changes. */
  async function conflict(
    ofAda: Changes,
    ofBob: Changes,
  ): Promise<{ nodes: HearsayNode[]; a: HearsayNode; id: string }> {
    const [a, b] = await startCluster('ab', { faults: true })
    const heal = await cut(a, b)
    await changeFlags(a, 'ada', ofAda)
    // A value that has expired proves that the clocks have advanced, so Bob's change is the later one.
    await b.put('tick', true, { ttl: 5 })
    await eventually(() => !b.hasSync('tick'))
    const id = await changeFlags(b, 'bob', ofBob)
    await heal()
    for (const node of [a, b]) await eventually(async () => (await authors(node)).length === 2)
    return { nodes: [a, b], a, id }
  }

  const OF_ADA = { searchHost: 'search-2', searchPort: 9201 }
  const OF_BOB = { searchPort: 9300 }

  it('are both in the history, in the same order on all nodes', async () => {
    const { nodes } = await conflict(OF_ADA, OF_BOB)
    for (const node of nodes) expect(await authors(node)).toEqual(['ada', 'bob'])
  })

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

  it('roll back to the value before the partition, not to that of the other side', async () => {
    const { a, id } = await conflict(OF_ADA, OF_BOB)
    await rollBack(a, 'eve', id)
    expect(searchAddress(await open(a))).toBe('search-2:9200')
  })
})

it('flags-tool changes, shows and rolls back flags', async () => {
  const node = await startNode()
  const tool = async (...args: string[]): Promise<string> => {
    const file = join(ROOT, 'dist/scripts/examples/flags-tool.js')
    const program = spawnProgram(process.execPath, [file, ...args], { env: { HEARSAY_URL: node.url } })
    expect((await program.ended).code).toBe(0)
    return program.stdout.text.trim()
  }
  const id = await tool('change', 'ada', '{"searchHost":"search-2","searchPort":9201}')
  await eventually(async () => (await tool('show')) === 'newCheckout: false\nsearchHost: search-2\nsearchPort: 9201')
  await tool('rollback', 'bob', id)
  expect(await node.count('flags/')).toBe(0)
  expect(await tool('history')).toMatch(/^\S+ \S+ ada: .*"search-2".*\n\S+ \S+ bob: .*$/)
})
