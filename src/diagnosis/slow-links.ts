/** Finds the members that cannot catch up, because their link is slower than the writes. */

import type { SlowLinkReport } from '../core/protocol/report.ts'
import { type Finding, findingsOf } from './finding.ts'
import type { NodeView } from './node-inspection.ts'
import { size } from './words.ts'

const found = findingsOf('members')

export function checkSlowLinks(views: readonly NodeView[]): readonly Finding[] {
  // Both ends report the same link.
  const reports = views.flatMap(({ status }) => status.slowLinks)
  const byMember = new Map(reports.map((link) => [link.to, link]))
  return Array.from(byMember.values(), (link) =>
    found(
      'fail',
      slowLinkWords(link),
      `write less, or give ${link.to} a faster link or machine`,
      'a-member-cannot-catch-up',
    ),
  )
}

export function slowLinkWords({ from, to, sentBytesPerSecond, writtenBytesPerSecond }: SlowLinkReport): string {
  const rates = `it carries ${size(sentBytesPerSecond)}/s, and clients write ${size(writtenBytesPerSecond)}/s`
  return `${to} cannot catch up, because the link from ${from} is too slow: ${rates}`
}
