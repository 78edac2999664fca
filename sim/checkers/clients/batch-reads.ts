/** I43: no `getMany` or scan of a client shows a part of a batch. */

import { type Version, valueVersionOf } from '../../../src/core/model/entry.ts'
import { compareKeys } from '../../../src/core/model/key.ts'
import type { Call } from '../../history/history.ts'
import { type Checker, isMerged } from '../../oracle/checker.ts'
import { SceneChecker } from '../../oracle/scene-checker.ts'

const decoder = new TextDecoder()

export class BatchReads extends SceneChecker implements Checker {
  readonly id = 'I43'
  readonly rule = 'no getMany or scan of a client shows a part of a batch'

  ended({ client, operation, entries }: Call): void {
    if (operation.kind !== 'scan' || entries === undefined) return
    // A page may end before its range does.
    const last = entries.at(-1)?.key ?? ''
    const isRead = (key: string): boolean => key.startsWith(operation.prefix) && compareKeys(key, last) <= 0
    this.#judge(`a scan of ${client}`, new Map(entries.map((entry) => [entry.key, entry])), isRead)
  }

  keysRead(reader: string, values: ReadonlyMap<string, string | undefined>): void {
    const shown = new Map<string, Version>()
    for (const [key, text] of values) {
      if (text === undefined) continue
      const write = this.scene.ledger.writesOf(key).findLast(({ value }) => decoder.decode(value) === text)
      if (write === undefined) throw this.broken(`${reader} shows a value of ${key} that nobody has written`)
      shown.set(key, valueVersionOf(write))
    }
    this.#judge(reader, shown, (key) => values.has(key))
  }

  #judge(reader: string, shown: ReadonlyMap<string, Version>, isRead: (key: string) => boolean): void {
    const torn = this.scene.ledger.batches.tornIn(shown, (key) => isRead(key) && !isMerged(this.scene, key))
    if (torn !== undefined) throw this.broken(`${reader} shows ${torn}`)
  }
}
