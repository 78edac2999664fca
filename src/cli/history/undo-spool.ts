/**
 * Keeps the undos of a revert until the user has confirmed them. A second reading of the history could find changes
 * that the user has not confirmed, or miss revisions that were dropped meanwhile.
 */

import { deserialize, serialize } from 'node:v8'
import type { Undo } from '../../undo/undo.ts'
import { readLines } from '../records/line-reader.ts'
import { Spool } from '../records/spool.ts'

export class UndoSpool {
  /** The number of undos. */
  size = 0
  readonly #lines = new Spool()

  add(batch: readonly Undo[]): void {
    if (batch.length === 0) return
    // The line reader accepts a long first line only if it begins like JSON.
    this.#lines.add(JSON.stringify([serialize(batch).toString('base64')]))
    this.size += batch.length
  }

  async *batches(): AsyncIterableIterator<readonly Undo[]> {
    for await (const { text } of readLines(this.#lines.bytes()))
      yield deserialize(Buffer.from(JSON.parse(text)[0], 'base64'))
  }

  close(): void {
    this.#lines.close()
  }
}
