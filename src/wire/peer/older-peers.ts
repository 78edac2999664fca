/** Adapts messages for peers without the feature `agreedFlag`, which would reject an entry with that field. */

import { type Entry, hasAgreedFlag, withAgreedFlag } from '../../core/model/entry.ts'
import type { Body } from '../../core/protocol/message.ts'

export function withoutAgreedFlags(body: Body): Body {
  if (body.kind === 'leanEntriesReply')
    return { ...body, entries: body.entries.map(withoutFlag), omitted: body.omitted.map(withoutFlag) }
  if (!('entries' in body) || !body.entries.some(hasAgreedFlag)) return body
  if (body.kind !== 'push') return { ...body, entries: body.entries.map(withoutFlag) }
  return { ...body, entries: body.entries.map((entry) => (entry.kind === 'renewal' ? entry : withoutFlag(entry))) }
}

function withoutFlag(entry: Entry): Entry {
  return withAgreedFlag(entry, false)
}
