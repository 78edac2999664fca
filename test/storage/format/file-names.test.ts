/** Which files in a data folder belong to the log. */

import { expect, it } from 'vitest'
import { fileName } from '../../../src/storage/format/segment.ts'
import { logFilesOf } from '../../../src/storage/reader/integrity-report.ts'

it.each(['segment', 'checkpoint'] as const)(
  'a file is a %s only if its number fits into the 32 bits of a header',
  (kind) => {
    const names = [0, 1, 2 ** 32 - 1, 2 ** 32, 9_999_999_999].map((number) => fileName(kind, number))
    expect(logFilesOf(names).map(({ number }) => number)).toEqual([1, 2 ** 32 - 1])
  },
)
