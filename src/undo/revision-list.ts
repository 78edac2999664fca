/** Streams the revisions of a node in key order, the newest of each key first, and marks the writes that were lost. */

import type { Client } from '../client/client.ts'
import { scanToEnd } from '../client/scan-to-end.ts'
import { HearsayError } from '../core/errors.ts'
import { decodeRevision, type Revision, revisionsUnder } from '../core/history/revision.ts'

export interface ListedRevision extends Revision {
  readonly storedKey: string
  /** A concurrent write won, and no writer had seen this one. */
  readonly isLost: boolean
}

export async function* listRevisions(
  client: Client<Uint8Array>,
  prefix: string,
): AsyncIterableIterator<ListedRevision> {
  let newer: Revision | undefined
  /** The times that newer revisions of the key have replaced, until the list has passed them. */
  let replacedTimes: number[] = []
  for await (const { key: storedKey, value, version } of scanToEnd(client, { prefix: revisionsUnder(prefix) })) {
    const revision = decodeRevision(value, version.origin)
    if (revision === undefined)
      throw new HearsayError(
        'ERR_PROTOCOL',
        'a later version of hearsay has written this history: upgrade this command',
      )
    if (!revision.key.startsWith(prefix)) continue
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
