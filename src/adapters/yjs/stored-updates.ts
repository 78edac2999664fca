/**
 * The provider's view of the store: the pieces received from a source, assembled into updates. An update is used only
 * when all its pieces have arrived and it decodes, because Yjs would apply the intact part of a damaged one.
 */

import * as Y from 'yjs'
import { HearsayError } from '../../core/errors.ts'
import { compareBytes, type Version } from '../../core/model/entry.ts'
import { unixMsFromHlc } from '../../core/model/hybrid-clock.ts'
import { EditSet } from './edit-set.ts'
import { type PieceKey, parseKey } from './piece-keys.ts'
import { applyUpdate, mergeUpdates } from './update-encoding.ts'

/** An update that stays incomplete for this long is considered abandoned. A device may be offline for weeks. */
const ABANDONED_MS: number = 30 * 24 * 3_600_000

export interface StoredPiece {
  readonly value: Uint8Array
  /** `undefined`: only the device has the piece. */
  readonly version: Version | undefined
}

export interface StoredUpdate {
  readonly firstKey: string
  readonly keys: readonly string[]
  readonly author: string | undefined
  readonly bytes: number
  readonly edits: EditSet
  /** Joins the pieces. */
  read(): Uint8Array
}

export interface StoreChanges {
  readonly added: readonly StoredUpdate[]
  readonly removed: readonly StoredUpdate[]
  /** The versions of the pieces that are gone, with `undefined` for each that no node had. */
  readonly removedVersions: readonly (Version | undefined)[]
}

/** The pieces of one update. */
interface Group extends Omit<PieceKey, 'index'> {
  readonly pieces: Map<number, StoredPiece & { readonly key: string }>
}

export class StoredUpdates {
  readonly #report: (error: HearsayError) => void
  /** These three collections identify an update by its first key. No group is empty. */
  readonly #groups = new Map<string, Group>()
  readonly #updates = new Map<string, StoredUpdate>()
  readonly #changed = new Set<string>()
  #removedVersions: (Version | undefined)[] = []

  constructor(report: (error: HearsayError) => void) {
    this.#report = report
  }

  /** As of the latest `refresh`. */
  all(): StoredUpdate[] {
    return [...this.#updates.values()]
  }

  /** The keys of all pieces, also of incomplete and damaged updates. */
  keys(): string[] {
    return [...this.#groups.values()].flatMap(({ pieces }) => [...pieces.values()].map(({ key }) => key))
  }

  versionOf(key: string): Version | undefined {
    const parsed = parseKey(key)
    return parsed && this.#groups.get(parsed.firstKey)?.pieces.get(parsed.index)?.version
  }

  /** Records the current value of a key, or its absence. Ignores keys that are not pieces. */
  set(key: string, piece: StoredPiece | undefined): void {
    const parsed = parseKey(key)
    if (parsed === undefined) return
    const { firstKey, index } = parsed
    const group: Group = this.#groups.get(firstKey) ?? { ...parsed, pieces: new Map() }
    const former = group.pieces.get(index)
    const isSame = isSameValue(former, piece)
    // If a piece is delivered again, keep the existing bytes, which its update also references.
    const value = isSame ? former?.value : piece?.value
    if (value === undefined) group.pieces.delete(index)
    else group.pieces.set(index, { key, value, version: piece?.version })
    if (group.pieces.size === 0) this.#groups.delete(firstKey)
    else this.#groups.set(firstKey, group)

    if (isSame) return
    if (former !== undefined) this.#removedVersions.push(former.version)
    const needsRefresh = this.#groups.has(firstKey) || this.#updates.has(firstKey)
    if (needsRefresh) this.#changed.add(firstKey)
    else this.#changed.delete(firstKey)
  }

  /** Brings the updates in line with the pieces, and returns what has changed since the previous call. */
  refresh(): StoreChanges {
    const added: StoredUpdate[] = []
    const removed: StoredUpdate[] = []
    for (const firstKey of this.#changed) {
      const former = this.#updates.get(firstKey)
      if (former !== undefined) removed.push(former)
      this.#updates.delete(firstKey)
      const update = this.#join(firstKey)
      if (update === undefined) continue
      this.#updates.set(firstKey, update)
      added.push(update)
    }
    this.#changed.clear()
    return { added, removed, removedVersions: this.#removedVersions.splice(0) }
  }

  /** Returns a new set with those of the edits that no stored update lists. */
  lacking(edits: EditSet): EditSet {
    let rest = EditSet.union([edits])
    for (const update of this.#updates.values()) {
      if (rest.isEmpty) break
      rest = rest.without(update.edits)
    }
    return rest
  }

  /** Returns the document that a new reader with these settings would get. Costs as much as opening it. */
  replay({ gc, gcFilter }: Pick<Y.Doc, 'gc' | 'gcFilter'>): Y.Doc {
    const reader = new Y.Doc({ gc, gcFilter })
    this.applyTo(reader, this.all())
    return reader
  }

  /**
   * Merges the updates first, because Yjs is slow to apply them out of order. Observers must not run during this call.
   */
  applyTo(doc: Y.Doc, updates: readonly StoredUpdate[]): void {
    try {
      applyUpdate(doc, mergeUpdates(updates.map((update) => update.read())))
    } catch (cause) {
      const [only] = updates
      // An update may decode and still be invalid. Applying each alone finds it, and saves the others.
      if (updates.length > 1) for (const update of updates) this.applyTo(doc, [update])
      else if (only !== undefined) this.#reject(only.firstKey, cause)
    }
  }

  /**
   * The pieces of updates that were never completed. Their age is measured against the newest piece, not the local
   * clock.
   */
  abandonedKeys(): string[] {
    const groups = [...this.#groups.values()]
    const newestMs = groups.reduce((ms, group) => Math.max(ms, writtenMsOf(group)), 0)
    return groups
      .filter((group) => group.pieces.size < group.count && writtenMsOf(group) < newestMs - ABANDONED_MS)
      .map(({ pieces }) => [...pieces.values()])
      .filter((pieces) => pieces.every(({ version }) => version !== undefined))
      .flatMap((pieces) => pieces.map(({ key }) => key))
  }

  /** The rule `skipDamage`: the update is ignored from now on, so no compaction deletes it. */
  #reject(firstKey: string, cause: unknown): void {
    this.#updates.delete(firstKey)
    this.#report(
      new HearsayError('ERR_INVALID_VALUE', `the value of "${firstKey}" is not a valid Yjs update`, { cause }),
    )
  }

  #join(firstKey: string): StoredUpdate | undefined {
    const group = this.#groups.get(firstKey)
    if (group === undefined || group.pieces.size < group.count) return undefined
    const pieces = [...group.pieces].sort(([a], [b]) => a - b).map(([, piece]) => piece)
    const keys = pieces.map(({ key }) => key)
    const read = (): Uint8Array => concatenate(pieces.map(({ value }) => value))
    try {
      const update = read()
      return { firstKey, keys, author: group.author, bytes: update.length, edits: EditSet.ofUpdate(update), read }
    } catch (cause) {
      this.#reject(firstKey, cause)
      return undefined
    }
  }
}

/** Whether edits wait for an update that the document lacks. */
export function hasGap({ store }: Y.Doc): boolean {
  return store.pendingStructs !== null || store.pendingDs !== null
}

export function bytesOf(updates: readonly StoredUpdate[]): number {
  return updates.reduce((sum, { bytes }) => sum + bytes, 0)
}

function isSameValue(a: StoredPiece | undefined, b: StoredPiece | undefined): boolean {
  if (a === undefined || b === undefined) return a === b
  return a.value === b.value || compareBytes(a.value, b.value) === 0
}

/** The Unix time at which a node last accepted a piece of the group. */
function writtenMsOf({ pieces }: Group): number {
  return [...pieces.values()].reduce((ms, { version }) => Math.max(ms, unixMsFromHlc(version?.time ?? 0)), 0)
}

/** Always copies, because Yjs hands views of an update to the application, which may change them. */
function concatenate(values: readonly Uint8Array[]): Uint8Array {
  const whole = new Uint8Array(values.reduce((sum, { length }) => sum + length, 0))
  let offset = 0
  for (const value of values) {
    whole.set(value, offset)
    offset += value.length
  }
  return whole
}
