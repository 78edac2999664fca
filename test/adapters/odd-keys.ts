/** Untrusted keys for adapters: near each length limit, empty, malformed, or resembling a digest. */

import { createHash } from 'node:crypto'

const LONG = 'x'.repeat(2_000)

export const ODD_KEYS: readonly string[] = [
  ...[994, 995, 1_010, 1_015, 1_016, 1_020, 1_021].map((length) => 'x'.repeat(length)),
  LONG,
  `${LONG}\ny`,
  'é'.repeat(600),
  `a${'\0'.repeat(600)}`,
  'a\0b',
  '',
  '\ud800',
  '\ud801',
  `\u0001sha256:${createHash('sha256').update(LONG, 'utf16le').digest('hex')}`,
]
