/** Reads the history of a node, for programs, the command and reverts: its revisions, and where they are incomplete. */

import { HearsayError } from '../core/errors.ts'
import type { GapReport } from '../core/history/gap-report.ts'
import { decodeJson } from '../core/history/manifest.ts'
import { decodeRevision, namedPartOf, type Revision, revisionsOf, revisionsUnder } from '../core/history/revision.ts'
import { GAP_REPORTS } from '../core/model/history-key.ts'
import type { CallOptions } from './calls/call-options.ts'
import { scanToEnd } from './scan-to-end.ts'
import type { Store } from './store/store.ts'

type ScannedStore = Pick<Store<Uint8Array>, 'scan'>

export interface ListedRevision extends Revision {
  readonly storedKey: string
  /** A concurrent write won, and no writer had seen this one. */
  readonly isLost: boolean
}

export async function readGapReport(store: ScannedStore, prefix: string, options?: CallOptions): Promise<GapReport> {
  const [entry] = await store.scan({ ...options, prefix: GAP_REPORTS + namedPartOf(prefix) }).toArray()
  if (entry === undefined)
    throw new HearsayError('ERR_PROTOCOL', 'the node has sent no report on the gaps of its history')
  return decodeJson(entry.value)
}

/** Streams revisions in key order, the newest of each key first. With `isWholeKey`, `prefix` selects only that key. */
export async function* listRevisions(
  store: ScannedStore,
  prefix: string,
  { isWholeKey = false, ...options }: CallOptions & { readonly isWholeKey?: boolean } = {},
): AsyncIterableIterator<ListedRevision> {
  let newer: Revision | undefined
  /** The times that newer revisions of the key have replaced, until the list has passed them. */
  let replacedTimes: number[] = []
  const stored = scanToEnd(store, { ...options, prefix: isWholeKey ? revisionsOf(prefix) : revisionsUnder(prefix) })
  for await (const { key: storedKey, value, version } of stored) {
    const revision = decodeRevision(value, version.origin)
    if (revision === undefined)
      throw new HearsayError(
        'ERR_PROTOCOL',
        'a later version of hearsay has written this history: upgrade this command or client',
      )
    const isSelected = isWholeKey ? revision.key === prefix : revision.key.startsWith(prefix)
    if (!isSelected) continue
    if (newer?.key !== revision.key) {
      newer = undefined
      replacedTimes = []
    }
    const { time } = revision.version
    const isLost = newer !== undefined && !replacedTimes.includes(time) && isUnseenBy(revision, newer)
    if (!replacedTimes.includes(revision.replacedTime)) replacedTimes.push(revision.replacedTime)
    replacedTimes = replacedTimes.filter((replaced) => replaced <= time)
    newer = revision
    yield Object.assign(revision, { storedKey, isLost })
  }
}

/**
 * That no revision has replaced a write proves nothing, since some writes have none. The next one must also have replaced
 * something older. The version of a merged value does not show which of its changes a writer had seen.
 */
function isUnseenBy(revision: Revision, next: Revision): boolean {
  const states = [revision.after, next.before]
  if (states.some(({ kind }) => kind !== 'absent' && kind !== 'plain' && kind !== 'large')) return false
  const isHarmless = revision.after.kind === 'absent' && next.after.kind === 'absent'
  const hadExpired = (revision.after.expiresAt ?? Number.POSITIVE_INFINITY) <= next.atMs
  if (isHarmless || hadExpired || next.version.origin === revision.version.origin) return false
  return next.replacedTime < revision.version.time
}
