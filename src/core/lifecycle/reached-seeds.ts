/**
 * The seeds that have led to a member. A node that has started alone merges with whatever runs at its other seeds, so
 * with `startAlone` it logs these. Otherwise a restart would open them to another cluster.
 */

import type { ReplicaContext } from '../context/replica-context.ts'
import type { LogRecord } from '../protocol/log-record.ts'
import { addressHash } from './folder-place.ts'

type Context = Pick<ReplicaContext, 'options' | 'effects' | 'seeds'>

export class ReachedSeeds {
  readonly #context: Context
  /** Hashes, because an address may contain a password. Only those of the present seeds are kept. */
  readonly #logged = new Set<string>()

  constructor(context: Context) {
    this.#context = context
  }

  recover(record: LogRecord): void {
    if (record.kind !== 'memberNotes' || record.topic !== 'reachedSeeds') return
    const present = new Set(this.#context.options.seeds?.map(hashOf))
    for (const [hash] of record.notes) if (present.has(hash)) this.#logged.add(hash)
  }

  has(seed: string): boolean {
    return this.#logged.has(hashOf(seed)) || this.#context.seeds.belongsToMember(seed)
  }

  tick(): void {
    const { options, seeds, effects } = this.#context
    if (!options.startAlone) return
    const count = this.#logged.size
    for (const seed of options.seeds ?? []) if (seeds.belongsToMember(seed)) this.#logged.add(hashOf(seed))
    if (this.#logged.size > count) for (const record of this.records()) effects.append(record)
  }

  /** The records for a checkpoint. */
  records(): readonly LogRecord[] {
    const notes = [...this.#logged].map((hash) => [hash, 0] as const)
    return notes.length === 0 ? [] : [{ kind: 'memberNotes', topic: 'reachedSeeds', notes }]
  }
}

function hashOf(seed: string): string {
  return addressHash(seed).toString(36)
}
