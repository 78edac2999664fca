/** I43: no `getMany` or scan of a client shows a part of a batch. */

import { compareKeys } from '../../../src/core/model/key.ts'
import type { Call } from '../../history/history.ts'
import { type Checker, isMerged } from '../../oracle/checker.ts'
import { SceneChecker } from '../../oracle/scene-checker.ts'
import { putsOf, tornInEntries, tornInValues } from '../../oracle/shown-batches.ts'

export class BatchReads extends SceneChecker implements Checker {
  readonly id = 'I43'
  readonly rule = 'no getMany or scan of a client shows a part of a batch'

  ended({ client, operation, entries }: Call): void {
    if (operation.kind !== 'scan' || entries === undefined) return
    // A page may end before its range does.
    const last = entries.at(-1)?.key ?? ''
    const isRead = (key: string): boolean => key.startsWith(operation.prefix) && compareKeys(key, last) <= 0
    const torn = tornInEntries(this.scene, entries, isRead)
    if (torn !== undefined) throw this.broken(`a scan of ${client} shows ${torn}`)
  }

  keysRead(reader: string, values: ReadonlyMap<string, string | undefined>): void {
    const found = new Map<string, string>()
    for (const [key, text] of values) {
      if (text === undefined) continue
      if (putsOf(this.scene, key, text).length === 0 && !isMerged(this.scene, key))
        throw this.broken(`${reader} shows a value of ${key} that nobody has written`)
      found.set(key, text)
    }
    const torn = tornInValues(this.scene, found, (key) => values.has(key))
    if (torn !== undefined) throw this.broken(`${reader} shows ${torn}`)
  }
}
