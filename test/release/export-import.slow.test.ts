/** The export of each release is imported whole, in each codec and with every type of value. */

import { execFile } from 'node:child_process'
import { describe, expect, it } from 'vitest'
import { type Build, CURRENT, LATEST_RELEASE, RELEASES, type Release } from '../../scripts/proof/release.ts'
import { bytes } from '../../src/client/codecs/codec.ts'
import { msgpack } from '../../src/client/store/msgpack-codec.ts'
import type { Store } from '../../src/client/store/store.ts'
import { run } from '../cli/command.ts'
import { atEnd } from '../support/cleanup.ts'
import { QUIET } from '../support/nodes.ts'
import { useRelease } from './unpacked-release.ts'

const HOUR_MS = 3_600_000
const TEXTS = [
  '',
  'word',
  '"é\u2028"',
  'null',
  'true',
  '-1.50',
  '12345678901234567890',
  '[1, {"a":[]}]',
  '{\n}',
  ' 42\n',
]
const PACKED = [
  null,
  true,
  53,
  300,
  1.5,
  2 ** 40,
  2n ** 70n,
  'é',
  [53, { a: 1 }],
  new Date(0),
  new Map([[1, 2]]),
  new Set([1]),
]
/** Each value by its bytes in hex. The single bytes include the digits, which MessagePack reads as 48 to 57. */
const VALUES = new Map(
  [
    ...Array.from({ length: 256 }, (_, byte) => Uint8Array.of(byte)),
    ...TEXTS.map((text) => Buffer.from(text)),
    ...PACKED.map((value) => msgpack.encode(value)),
  ].map((value) => [hexOf(value), value]),
)
const COUNTERS: Readonly<Record<string, readonly [base: number | undefined, ...increments: number[]]>> = {
  'counter/set-to-digit': [5],
  'counter/set': [12],
  'counter/added-to-digit': [undefined, 7],
  'counter/added': [100, -1],
  'counter/balanced': [5, 1, -1],
}

type ByteNode = Store<Uint8Array> & { readonly url: string }
/** What a program can observe, by key or field. */
type Facts = Record<string, unknown>

function hexOf(value: Uint8Array): string {
  return Buffer.from(value).toString('hex')
}

async function startNodeOf({ createNode }: Build): Promise<ByteNode> {
  const node = await createNode({ ...QUIET, name: 'a', codec: bytes })
  atEnd(() => node.close())
  return node
}

async function fill(kv: ByteNode, hasMerged: boolean): Promise<void> {
  await Promise.all([...VALUES].map(([name, value]) => kv.put(`plain/${name}`, value)))
  await kv.put('plain/expiring', Buffer.from('1'), { ttl: HOUR_MS })
  if (!hasMerged) return
  for (const [key, [base, ...increments]] of Object.entries(COUNTERS)) {
    if (base !== undefined) await kv.counter(key).set(base)
    for (const by of increments) await kv.counter(key).add(by)
  }
  await Promise.all([...VALUES].map(([name, value]) => kv.map('map').set(`field/${name}`, value)))
  await kv.map('map').add('counted', 6)
  await kv.set('set').add('ada', 'é "\n')
  await kv.touch('set', { ttl: HOUR_MS })
  await kv.ranking('ranking').set('ada', 1.5)
  await kv.ranking('ranking').add('bob', 5)
}

/** This increments the counters, so it can run only once for a node. */
async function factsOf(kv: ByteNode, hasMerged: boolean): Promise<Facts> {
  const facts: Facts = {}
  for await (const { key, value, expiresAt } of kv.scan()) {
    facts[`${key} expires`] = expiresAt !== undefined
    if (key.startsWith('plain/')) facts[key] = hexOf(value)
  }
  if (!hasMerged) return facts
  const refused = (): string => 'refused'
  for (const key of Object.keys(COUNTERS)) facts[key] = await kv.counter(key).add(1).catch(refused)
  for (const [name, value] of await kv.map('map').entries()) if (name !== 'counted') facts[name] = hexOf(value)
  facts.counted = await kv.map('map').add('counted', 1).catch(refused)
  facts.set = [...(await kv.set('set').values())].join()
  facts.ranking = (await kv.ranking('ranking').top()).join()
  return facts
}

/** Resolves with the output of the command. */
async function command(build: Build, verb: string, codec: string, { url }: ByteNode, stdin = ''): Promise<string> {
  const args = [verb, '--codec', codec, '--url', url]
  if (build === CURRENT) {
    const { code, stdout, stderr } = await run(args, { stdin })
    expect(code, stderr).toBe(0)
    return stdout
  }
  return new Promise((resolve, reject) => {
    const child = execFile(process.execPath, [build.main, ...args], (error, out) =>
      error ? reject(error) : resolve(out),
    )
    child.stdin?.end(stdin)
  })
}

async function exportOf(build: Build, codec: string, hasMerged: boolean): Promise<{ file: string; facts: Facts }> {
  const node = await startNodeOf(build)
  await fill(node, hasMerged)
  const file = await command(build, 'export', codec, node)
  return { file, facts: await factsOf(node, hasMerged) }
}

async function importedBy(build: Build, codec: string, file: string, hasMerged: boolean): Promise<Facts> {
  const node = await startNodeOf(build)
  await command(build, 'import', codec, node, file)
  return factsOf(node, hasMerged)
}

/** The first release has neither merged values nor `msgpack`. */
function codecsOf({ features }: Release): readonly string[] {
  return ['json', 'string', 'bytes', ...(features.includes('merged values') ? ['msgpack'] : [])]
}

/** The values whose bytes a file of this release does not determine, and what they become. */
function lostIn({ name, features }: Release, codec: string): Facts {
  // As the manual says, this file cannot be told from an older one in which 53 is a counter.
  if (name === '0.7.0' && codec === 'msgpack') return { 'plain/cc35': '35', 'field/cc35': '35' }
  const hasExactCopies = features.includes('history')
  return hasExactCopies || codec !== 'json' ? {} : { 'plain/2034320a': '3432', 'plain/7b0a7d': '7b207d' }
}

describe.each(RELEASES)('an export of $name', (release) => {
  const released = useRelease(release)
  const hasMerged = release.features.includes('merged values')

  it.each(codecsOf(release))('with the codec %s is imported whole', async (codec) => {
    const { file, facts } = await exportOf(released(), codec, hasMerged)
    const imported = await importedBy(CURRENT, codec, file, hasMerged)
    expect(imported).toEqual({ ...facts, ...lostIn(release, codec) })
  })
})

describe('an export of this version', () => {
  const latest = useRelease(LATEST_RELEASE)

  it.each(codecsOf(LATEST_RELEASE))(
    'with the codec %s is imported whole, also by the latest release',
    async (codec) => {
      const { file, facts } = await exportOf(CURRENT, codec, true)
      for (const build of [CURRENT, latest()])
        expect(await importedBy(build, codec, file, true), build.name).toEqual(facts)
    },
  )
})
