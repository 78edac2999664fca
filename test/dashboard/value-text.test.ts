/** Values as people edit them: no edit changes a value by itself, and hidden characters are visible. */

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { formOf, preview, toEdited, toSaved, toStored } from '../../src/dashboard/parts/value-text.ts'
import { aCharacter } from '../core/arbitraries.ts'

const encode = (text: string): Uint8Array => new TextEncoder().encode(text)

describe('the text of a value', () => {
  it('leads back to the same bytes, in each form that holds them', async () => {
    const value = fc.oneof(fc.uint8Array(), fc.string({ unit: aCharacter }).map(encode), fc.json().map(encode))
    await fc.assert(
      fc.property(value, (stored) => {
        for (const form of [formOf(stored), 'bytes'] as const)
          expect(toStored(toEdited(stored, form), form)).toEqual(new Uint8Array(stored))
      }),
      { examples: [[encode('0\t')], [encode('"2e12345"')], [encode('"Infinity"')], [encode('[1e999]')]] },
    )
  })

  it('keeps numbers that a program would round', () => {
    const stored = encode('{"id":12345678901234567890,"price":1.10}')
    expect(toStored(toEdited(stored, 'json'), 'json')).toEqual(stored)
  })

  it('shows characters that would reverse or hide the text', () => {
    expect(toEdited(encode('"a\u202eb"'), 'json')).toBe('"a\\u202eb"')
    expect(preview(encode('x\u0007y'))).toBe('x\\u0007y')
    expect(preview(Uint8Array.of(255, 0))).toBe('2 bytes')
  })

  it('takes words without quotes, as the command line does', () => {
    expect(toStored('left', 'json')).toEqual(encode('"left"'))
    expect(toStored('2e12345', 'json')).toEqual(encode('"2e12345"'))
    expect(toStored(' 12 ', 'json')).toEqual(encode('12'))
    expect(toStored('left\n', 'json')).toEqual(encode('"left"'))
  })

  it('names what is wrong with a typed value', () => {
    for (const damaged of ['{', '[1', '"said "no""']) expect(toStored(damaged, 'json')).toMatch(/choose Text/)
    expect(toStored('0g', 'bytes')).toMatch(/hexadecimal/)
  })
})

it.each(['{\n  "on": true\n}', '1e400', ' 42', 'a\r\nb'])('saving %j without an edit keeps its bytes', (text) => {
  const stored = new TextEncoder().encode(text)
  const form = formOf(stored)
  expect(toSaved(toEdited(stored, form), form, stored)).toEqual(stored)
})
