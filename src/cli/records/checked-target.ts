/**
 * The target of an import with `--missing-only` or `--dry-run`. It looks up the keys of each batch first. A missing key
 * is written conditionally, so a value that another client has just put there survives.
 */

import type { Client } from '../../client/client.ts'
import { partsOf } from '../../client/client-parts.ts'
import type { Operation } from '../../client/store/batch-operations.ts'
import { HearsayError } from '../../core/errors.ts'
import type { BatchTarget } from './batch-writer.ts'

export type RecordAction = 'create' | 'replace' | 'skip'

interface TargetOptions {
  readonly missingOnly: boolean
  readonly dryRun: boolean
  /** Called for each record, once its batch has succeeded. */
  onRecord(key: string, action: RecordAction): Promise<void> | undefined
}

export class CheckedTarget implements BatchTarget {
  readonly counts: Record<RecordAction, number> = { create: 0, replace: 0, skip: 0 }
  readonly #client: Client<Uint8Array>
  readonly options: TargetOptions
  /** Batches run one at a time, so that each sees the keys that the earlier ones have created. */
  #previous: Promise<unknown> = Promise.resolve()
  /** The action for the latest record, whose further elements may follow in the next batch. */
  #lastAction: RecordAction = 'create'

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
    const { missingOnly, dryRun, onRecord } = this.options
    const keys = operations.filter(beginsRecord).map(({ key }) => key)
    const found = keys.length === 0 ? [] : await partsOf(this.#client).bytes.readMany(keys, false, undefined)
    for (const [at, key] of keys.entries()) if (found[at]?.entry?.kind === 'live') existing.add(key)
    const taken = new Set(existing)
    const records: (readonly [string, RecordAction])[] = []
    const writes: Operation[] = []
    let action = this.#lastAction
    for (const operation of operations) {
      const isFirst = beginsRecord(operation)
      if (isFirst) {
        const ifTaken = missingOnly ? 'skip' : 'replace'
        action = taken.has(operation.key) ? ifTaken : 'create'
        taken.add(operation.key)
        records.push([operation.key, action])
      }
      if (action === 'create') writes.push(isFirst ? { ...operation, ifVersion: null } : operation)
    }
    const isStored = dryRun || (await this.#write(writes))
    if (!isStored) return this.#store(operations, existing)
    this.#lastAction = action
    for (const [key, done] of records) {
      this.counts[done]++
      await onRecord(key, done)
    }
  }

  /** Resolves with false if one of the keys has been created meanwhile. */
  async #write(operations: readonly Operation[]): Promise<boolean> {
    try {
      if (operations.length > 0) await this.#client.batch(operations)
      return true
    } catch (error) {
      if (error instanceof HearsayError && error.code === 'ERR_VERSION_CHANGED') return false
      throw error
    }
  }
}

/** A record is a plain put, or a delete that the elements of a merged value follow. */
function beginsRecord(operation: Operation): boolean {
  return operation.type === 'del' || (operation.type === 'put' && !('element' in operation))
}
