/** A node of the previous release does not mark its placeholders, so the client asks for the type of each `null`. */

import type { Entry } from '../../core/model/entry.ts'
import { asOversized, mayBeOversized } from '../../core/model/oversized-value.ts'
import { RELEASE } from '../../core/protocol/release.ts'
import type { CallOptions } from '../calls/call-options.ts'
import type { PendingCalls } from './pending-calls.ts'
import type { ReconnectingLink } from './reconnecting-link.ts'

interface ConnectionParts {
  readonly getLink: () => ReconnectingLink
  readonly calls: PendingCalls
}

export function mayBeUnmarked({ getLink }: ConnectionParts, entry: Entry | undefined): boolean {
  return mayBeOversized(entry) && (getLink().node?.release ?? 0) < RELEASE
}

/** Returns the entry as a node of this release would send it. */
export async function marked<E extends Entry | undefined>(
  parts: ConnectionParts,
  entry: E,
  options: CallOptions | undefined,
): Promise<E | Entry> {
  if (!mayBeOversized(entry) || !mayBeUnmarked(parts, entry)) return entry
  const { type } = await parts.calls.ask({ kind: 'elements', key: entry.key, limit: 0 }, 'parts', options)
  return type === 'plain' ? entry : asOversized(entry)
}
