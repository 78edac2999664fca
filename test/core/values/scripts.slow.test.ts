/**
 * Each file in `scripts/` is a scenario for a merged value on the nodes a and b. A block has commands, a line of
 * dashes, and the entries and values that result. A value with more than four entries is large here.
 * `npx vitest run test/core/values/scripts -u` writes the results into the files.
 */

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { type Entry, isRemoval, type WrittenEntry } from '../../../src/core/model/entry.ts'
import * as keys from '../../../src/core/model/hidden-key.ts'
import type { Change } from '../../../src/core/model/write-request.ts'
import { cluster, runAlone } from '../clusters.ts'
import { deliverAll, linkAll, type ReplicaBench, runHeartbeats, unlinkAll } from '../replica-bench.ts'

const FOLDER = join(import.meta.dirname, 'scripts')
const RULE = '\n----\n'
const KEY = 'v'
const HEARTBEAT_MS = 1_200
const NO_BYTES = new Uint8Array(0)

function changesOf(verb: string, words: readonly string[]): Change[] {
  const [first = ''] = words
  switch (verb) {
    case 'insert':
      return words.map((name) => ({ kind: 'putElement', key: KEY, element: `m${name}`, value: NO_BYTES }))
    case 'remove':
      return words.map((name) => ({ kind: 'removeElement', key: KEY, element: `m${name}` }))
    case 'add':
      return [{ kind: 'add', key: KEY, element: '', by: Number(first) }]
    case 'count':
      return words.map((name) => ({ kind: 'add', key: KEY, element: `f${name}`, by: 1 }))
    case 'expire':
      return [{ kind: 'touch', key: KEY, ttlMs: Number.parseInt(first, 10) * 1_000 }]
    case 'delete':
      return [{ kind: 'delete', key: KEY }]
    default:
      throw new Error(`unknown command ${verb}`)
  }
}

function partOf({ key }: WrittenEntry): string {
  if (!keys.isHiddenKey(key)) return 'plain entry'
  if (keys.isRequestKey(key)) return 'request'
  if (keys.isMarkerKey(key)) return keys.elementOf(key) === keys.DELETE_MARKER ? 'delete marker' : 'expiry marker'
  return keys.isShardKey(key) ? 'shard' : 'element'
}

function describeWrite(entry: WrittenEntry): string {
  if (entry.kind === 'tombstone' || isRemoval(entry)) return `removed ${partOf(entry)}`
  return entry.renews === undefined ? partOf(entry) : `touched ${partOf(entry)}`
}

/** Such as `2 × element, 1 × shard`. */
function tally(words: readonly string[]): string {
  const counted = [...new Set(words)].sort().map((word) => `${words.filter((one) => one === word).length} × ${word}`)
  return counted.join(', ') || 'nothing'
}

class Stage {
  readonly #nodes = cluster(['a', 'b'] as const, { replica: { smallValueEntriesMax: 4 } })
  #isCut = false

  run(line: string): string[] {
    const [first = '', second = '', ...words] = line.split(' ')
    const node = this.#nodes.find(({ name }) => `${name}:` === first)
    if (node !== undefined) return [this.#write(node, changesOf(second, words))]
    if (first === 'show') return this.#nodes.map(show)
    if (first === 'wait') this.#wait(Math.ceil((Number.parseInt(second, 10) * 1_000) / HEARTBEAT_MS))
    else if (first === 'cut' || first === 'heal') this.#setCut(first === 'cut')
    else if (first !== '#') throw new Error(`unknown command ${first}`)
    return []
  }

  #write(node: ReplicaBench, changes: readonly Change[]): string {
    const before = node.records.length
    node.change(...changes)
    const written = node.records.slice(before).flatMap((record) => (record.kind === 'write' ? record.entries : []))
    if (!this.#isCut) deliverAll(...this.#nodes)
    return `${node.name} writes ${tally(written.map(describeWrite))}`
  }

  #setCut(isCut: boolean): void {
    this.#isCut = isCut
    if (isCut) unlinkAll(...this.#nodes)
    else {
      linkAll(...this.#nodes)
      deliverAll(...this.#nodes)
    }
  }

  #wait(heartbeats: number): void {
    if (this.#isCut) runAlone(heartbeats, ...this.#nodes)
    else runHeartbeats(heartbeats, ...this.#nodes)
  }
}

function show(node: ReplicaBench): string {
  const { values, store } = node.replica
  const entry = values.visible.merged(KEY)
  const text = entry?.kind === 'live' ? Buffer.from(entry.value).toString() : 'nothing'
  const seconds = Math.round(((entry?.expiresAt ?? 0) - node.wallMs) / 1_000)
  const end = entry?.kind === 'live' && entry.expiresAt !== undefined ? ` for ${seconds} s` : ''
  const isLiving = (one: Entry): boolean => store.stateOf(store.rowOf(one.key)) === 'living'
  return `${node.name} shows ${text}${end}, and holds ${tally(store.all().filter(isLiving).map(partOf))}`
}

it.each(readdirSync(FOLDER))('%s', async (name) => {
  const path = join(FOLDER, name)
  const stage = new Stage()
  const blocks = readFileSync(path, 'utf8').trim().split(/\n\n+/)
  const results = blocks.map((block) => {
    const [commands = ''] = `${block}\n`.split(RULE)
    return `${commands}${RULE}${commands
      .split('\n')
      .flatMap((line) => stage.run(line))
      .join('\n')}`.trimEnd()
  })
  await expect(`${results.join('\n\n')}\n`).toMatchFileSnapshot(path)
})
