/** A printed key fits on one line, and parses back to the same key. */

import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { keyBeforeNull, keyText, readKey } from '../../../src/cli/terminal/key-form.ts'

/** Letters with a meaning in the written form, and letters that break a line. */
const key = fc.string({
  unit: fc.constantFrom('"', '\\', 'n', 'u000a', 'a', '\0', '\n', '\t', '\u0085', '\u202e', '\u200d'),
})
/** Keys that look like the written form of another key, or of that form. */
const written = fc.oneof(key, key.map(JSON.stringify), key.map(JSON.stringify).map(JSON.stringify))

it('prints each key on one line, and parses it back unchanged', async () => {
  await fc.assert(
    fc.property(written, fc.boolean(), (text, isTerminal) => {
      const word = keyText(text, isTerminal)
      expect(readKey(word)).toBe(text)
      expect(word).not.toMatch(/[\p{Cc}\u2028\u2029]/u)
      expect(readKey(keyBeforeNull(text))).toBe(text)
      expect(keyBeforeNull(text)).not.toContain('\0')
    }),
  )
})

it('keeps keys with plain quotes, spaces and joined letters', () => {
  for (const text of ['a', 'a b', '"a"', "it's", '👩‍👩‍👧', 'می‌خواهم', '🏴󠁧󠁢󠁳󠁣󠁴󠁿']) {
    expect(keyText(text, true)).toBe(text)
    expect(readKey(text)).toBe(text)
  }
})
