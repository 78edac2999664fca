/**
 * The target of an import with `--missing-only` or `--dry-run`. It looks up the keys of each batch first. A missing key
 * is written conditionally, so a value that another client has just put there survives.
 */

import type { Client } from '../../client/client.ts'
import { partsOf } from '../../client/client-parts.ts'
import { mergedTypeAt } from '../../client/merged-type.ts'
import type { Operation } from '../../client/store/batch-operations.ts'
import { readElements } from '../../client/store/elements.ts'
import { HearsayError } from '../../core/errors.ts'
import { flagWith } from '../../diagnosis/advised-commands.ts'
import type { BatchTarget } from './batch-writer.ts'

export type RecordAction = 'create' | 'replace' | 'skip' | 'complete'

const NOTES_MAX = 20

interface TargetOptions {
  readonly missingOnly: boolean
  readonly dryRun: boolean
  /** The key of a merged value that gets the elements which it lacks, although it exists. */
  readonly complete?: string | undefined
  /** Called for each record, once its batch has succeeded. */
  onRecord(key: string, action: RecordAction): Promise<void> | undefined
}

export class CheckedTarget implements BatchTarget {
  readonly counts: Record<RecordAction, number> = { create: 0, replace: 0, skip: 0, complete: 0 }
  readonly notes: Set<string> = new Set()
  /** The last key that this import may have written to. Read-only for other classes. */
  createdKey: string | undefined
  readonly #client: Client<Uint8Array>
  readonly options: TargetOptions
  /** Batches run one at a time, so that each sees the keys that the earlier ones have created. */
  #previous: Promise<unknown> = Promise.resolve()
  /** The action for the latest record, whose further elements may follow in the next batch. */
  #lastAction: RecordAction = 'create'
  /** The elements that the key of the option `complete` had, if it is a merged value. */
  #present: ReadonlySet<string> | undefined

  constructor(client: Client<Uint8Array>, options: TargetOptions) {
    this.#client = client
    this.options = options
  }

  batch(operations: readonly Operation[]): Promise<void> {
    const stored = this.#previous.then(() => this.#store(operations, new Set()))
    this.#previous = Promise.allSettled([stored])
    return stored
  }

  /** `existing` keeps the keys that earlier attempts have found, so each attempt has fewer conditions. */
  async #store(operations: readonly Operation[], existing: Set<string>): Promise<void> {
    const { dryRun, complete, onRecord } = this.options
    const keys = operations.filter(beginsRecord).map(({ key }) => key)
    const found = keys.length === 0 ? [] : await partsOf(this.#client).bytes.readMany(keys, false, undefined)
    for (const [at, key] of keys.entries()) if (found[at]?.entry?.kind === 'live') existing.add(key)
    if (complete !== undefined && existing.has(complete)) this.#present = await this.#elementsOf(complete)
    this.#noteKeptPart(operations)
    const taken = new Set(existing)
    const records: (readonly [string, RecordAction])[] = []
    const writes: Operation[] = []
    let action = this.#lastAction
    for (const operation of operations) {
      const isFirst = beginsRecord(operation)
      if (isFirst) {
        action = taken.has(operation.key) ? this.#actionIfTaken(operation) : 'create'
        taken.add(operation.key)
        records.push([operation.key, action])
      }
      if (action === 'create') writes.push(isFirst ? { ...operation, ifVersion: null } : operation)
      if (action === 'complete' && this.#isLacking(operation)) writes.push(operation)
    }
    const isStored = dryRun || (await this.#write(writes))
    if (!isStored) return this.#store(operations, existing)
    this.#lastAction = action
    for (const [key, done] of records) {
      this.counts[done]++
      await onRecord(key, done)
    }
  }

  #actionIfTaken({ type, key }: Operation): RecordAction {
    if (!this.options.missingOnly) return 'replace'
    const areBothMerged = type === 'del' && this.#present !== undefined
    return key === this.options.complete && areBothMerged ? 'complete' : 'skip'
  }

  async #elementsOf(key: string): Promise<ReadonlySet<string> | undefined> {
    const type = await mergedTypeAt(this.#client.admin, key)
    if (type === undefined) return undefined
    const elements = await readElements(this.#client, { key, type })
    return new Set(elements.keys())
  }

  /** An incomplete value also lacks its final expiry. */
  #isLacking(operation: Operation): boolean {
    return 'element' in operation ? !this.#present?.has(operation.element) : operation.type === 'touch'
  }

  /** An import that was killed has given no advice, so the next one names each value that could be its fragment. */
  #noteKeptPart([first]: readonly Operation[]): void {
    const continuesRecord = first !== undefined && !beginsRecord(first)
    if (!continuesRecord || this.#lastAction !== 'skip' || this.notes.size >= NOTES_MAX) return
    const { key } = first
    this.notes.add(`kept ${key}; if an earlier import stopped within it, ${completeFlag(key)} adds what it lacks`)
  }

  /** Resolves with false if one of the keys has been created meanwhile. */
  async #write(operations: readonly Operation[]): Promise<boolean> {
    if (operations.length === 0) return true
    const key = operations.at(-1)?.key
    try {
      await this.#client.batch(operations)
      this.createdKey = key
      return true
    } catch (error) {
      if (error instanceof HearsayError && error.code === 'ERR_VERSION_CHANGED') return false
      if (error instanceof HearsayError && error.maybeApplied) this.createdKey = key
      throw error
    }
  }
}

export function completeFlag(key: string): string {
  return flagWith('--complete', key)
}

/** A record begins with the put of a plain value or counter, or with a delete that elements follow. */
function beginsRecord(operation: Operation): boolean {
  return operation.type === 'del' || (operation.type === 'put' && !('element' in operation))
}
