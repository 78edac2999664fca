/** `hearsay history --erase`: deletes the selected revisions, and says where their names or values remain. */

import type { Client } from '../../client/client.ts'
import { type ListedRevision, listRevisions, readGapReport } from '../../client/revision-list.ts'
import { count } from '../../diagnosis/words.ts'
import { isSelected, type Scope } from '../../undo/selection.ts'
import type { VerbIo } from '../command/verb-io.ts'
import { EXIT } from '../io/exit-codes.ts'
import { inGroups } from '../records/key-pages.ts'
import { readLines } from '../records/line-reader.ts'
import { Spool } from '../records/spool.ts'
import { confirmUnder } from './confirmation.ts'
import { LeftOut } from './left-out.ts'
import { periodWords } from './selection-flags.ts'

const BATCH_DELETES = 500

/** Resolves with the exit code. */
export async function erase(client: Client<Uint8Array>, scope: Scope, isYes: boolean, io: VerbIo): Promise<number> {
  const { prefix, selection, report } = scope
  const spool = new Spool()
  io.defer(() => spool.close())
  const leftOut = new LeftOut(selection)
  const keys = { erased: new KeyCount(), partly: new KeyCount(), live: new KeyCount() }
  let total = 0
  let newer: ListedRevision | undefined
  for await (const revision of leftOut.observe(listRevisions(client, prefix))) {
    const { key, storedKey, after } = revision
    const isErased = isSelected(selection, revision)
    if (newer?.key === key && isSelected(selection, newer) !== isErased) keys.partly.add(key)
    if (newer?.key !== key && isErased && after.kind !== 'absent') keys.live.add(key)
    newer = revision
    if (!isErased) continue
    keys.erased.add(key)
    spool.add(JSON.stringify(storedKey))
    total++
  }

  for (const { cause, node } of report.gaps)
    if (cause === 'unreceived') io.warn(`${node} may have further revisions: erase again when it is back`)
  const slip = leftOut.warning(report.nowMs)
  if (slip !== undefined) io.warn(slip)
  if (keys.partly.size > 0)
    io.warn(
      `erased values remain as BEFORE or AFTER in the other revisions of ${keys.partly.words}: to remove a value, erase all revisions of its key`,
    )
  if (keys.live.size > 0)
    io.warn(`an erased value may still be stored in ${keys.live.words}, and the next put or delete records it again`)
  const question = `erase ${count(total, 'revision')} of ${count(keys.erased.size, 'key')} ${periodWords(selection, report.nowMs)}`
  if (total > 0 && !(await confirmUnder(prefix, question, isYes, io))) {
    io.tell('nothing was erased')
    return EXIT.no
  }

  for await (const lines of inGroups(readLines(spool.bytes()), BATCH_DELETES))
    await client.batch(lines.map(({ text }) => ({ type: 'del', key: JSON.parse(text) })))
  await io.result({ erased: total }, `erased ${count(total, 'revision')}`)
  for (const warning of await namesInGaps(client, prefix)) io.warn(warning)
  return EXIT.ok
}

/** The gaps of dropped or skipped revisions name their folder, as do the gaps of erasures that version 0.6.0 has stored. */
async function namesInGaps(client: Client<Uint8Array>, prefix: string): Promise<ReadonlySet<string>> {
  const [{ prefixes: configured }, { gaps }] = await Promise.all([
    readGapReport(client, ''),
    readGapReport(client, prefix),
  ])
  const naming = gaps.filter((gap) => gap.prefix !== '' && !configured.some((one) => one.startsWith(gap.prefix)))
  const warnings = naming.map(
    (gap) =>
      `the name ${JSON.stringify(gap.prefix)} remains in a gap of the history, for up to twice historyKeepMs after ${gap.node} restarts`,
  )
  return new Set(warnings)
}

/** Counts distinct keys, which must arrive in order. */
class KeyCount {
  size = 0
  #last: string | undefined

  add(key: string): void {
    if (key !== this.#last) this.size++
    this.#last = key
  }

  get words(): string {
    const name = JSON.stringify(this.#last)
    return this.size === 1 ? name : `${name} and ${count(this.size - 1, 'other key')}`
  }
}
