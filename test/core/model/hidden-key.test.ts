/** A hidden key maps back to its value and its element, whatever characters they contain. */

import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import {
  checkElement,
  elementKeyOf,
  elementOf,
  hiddenPrefixOf,
  isHiddenKey,
  isShardKey,
  ownerOf,
  shardPrefixOf,
} from '../../../src/core/model/hidden-key.ts'
import { compareKeys, KEY_BYTES_MAX, utf8Length } from '../../../src/core/model/key.ts'

/** Texts with the characters that separate the parts of a hidden key. */
const text = fc.string({ unit: fc.constantFrom('\0', '\u0001', '\u0002', '+', 'a', '\u{10ffff}'), maxLength: 6 })
const element = text.map((name) => `f${name}`)

it('a hidden key identifies its value and its element', async () => {
  await fc.assert(
    fc.property(text, element, (key, of) => {
      const hidden = [elementKeyOf(key, of), `${shardPrefixOf(key, of)}0123456789`]
      expect(hidden.map(isHiddenKey)).toEqual([true, true])
      expect(hidden.map(isShardKey)).toEqual([false, true])
      expect(hidden.map(ownerOf)).toEqual([key, key])
      expect(hidden.map(elementOf)).toEqual([of, of])
    }),
  )
})

it('a hidden key sorts after ordinary keys, and outside the ranges of other values', async () => {
  await fc.assert(
    fc.property(text, text, element, (key, other, of) => {
      expect(compareKeys(elementKeyOf(key, of), `\u{10fffe}${other}`)).toBeGreaterThan(0)
      if (key !== other) expect(elementKeyOf(key, of).startsWith(hiddenPrefixOf(other))).toBe(false)
    }),
  )
})

it('a hidden key never exceeds the key length that logs and peers accept', () => {
  expect(() => checkElement('k', `f${'x'.repeat(1_000)}`)).toThrow('999 bytes together')
  const [key, element] = ['\0'.repeat(300), `f${'\0'.repeat(199)}`]
  checkElement(key, element)
  expect(utf8Length(`${shardPrefixOf(key, element)}0123456789`)).toBeLessThanOrEqual(KEY_BYTES_MAX)
  expect(() => checkElement(key, `${element}\0`)).toThrow('999 bytes together')
})

it('accepts a key and a name of the size that the error states', () => {
  checkElement('k', `f${'x'.repeat(998)}`)
  expect(() => checkElement('k', `f${'x'.repeat(999)}`)).toThrow('at most 999 bytes together')
})

it('accepts a counter whose key has the size that the error states', () => {
  checkElement('k'.repeat(1_000), '')
  expect(() => checkElement('k'.repeat(1_001), '')).toThrow('a counter has at most 1000 bytes')
})
