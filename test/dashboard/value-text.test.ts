/** Values as people edit them: no edit changes a value by itself, and hidden characters are visible. */

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import {
  fieldText,
  preview,
  previewAmong,
  toStored,
  toValueText,
  type ValueForm,
  withForm,
  withTyped,
} from '../../src/dashboard/parts/value-text.ts'
import { aCharacter } from '../core/arbitraries.ts'

const encode = (text: string): Uint8Array => new TextEncoder().encode(text)

const stored = (text: string, form: ValueForm): Uint8Array | string => toStored({ form, source: encode(''), text })

/** Replaces text in the field, as a user does. */
function edited(original: string, from: string, to: string, form?: ValueForm): Uint8Array | string {
  const value = toValueText(encode(original), form)
  return toStored(withTyped(value, fieldText(value).replace(from, to)))
}

describe('an edit', () => {
  it.each([
    ['a\r\nb\nc\rd\r\n', 'b', 'x', 'a\r\nx\nc\rd\r\n'],
    ['a\r\nb', 'b', 'b\nc', 'a\r\nb\r\nc'],
    ['\ufeffa', 'a', 'b', '\ufeffb'],
    ['{\n  "on": true\n}', 'true', 'false', '{\n  "on": false\n}'],
    ['{\r\n\t"on": 1\r\n}\r\n', '1', '2', '{\r\n\t"on": 2\r\n}\r\n'],
    ['{"a":"x \u202e y","b":1}', '1', '12345678901234567890', '{"a":"x \u202e y","b":12345678901234567890}'],
    ['{"id":12345678901234567890,"price":1.10,"n":1}', ':1}', ':2}', '{"id":12345678901234567890,"price":1.10,"n":2}'],
  ])('of %j keeps all other bytes', (original, from, to, expected) => {
    expect(edited(original, from, to)).toEqual(encode(expected))
  })

  it.each([
    ['a\r\nb\nc\r\n', 'a\nb\nc\n', 'a\r\nb\nc\r\n'],
    ['a\r\nb\r\n', 'a\nx\n', 'a\r\nx\r\n'],
  ])('keeps the line ends of %j when the field is emptied and filled again', (original, typed, expected) => {
    const emptied = withTyped(toValueText(encode(original)), '')
    expect(toStored(withTyped(emptied, typed))).toEqual(encode(expected))
  })

  it('leaves in the field what was typed', async () => {
    const text = (...units: string[]) => fc.string({ unit: fc.constantFrom('a', 'b', '😀', '😁', '\n', ...units) })
    await fc.assert(
      fc.property(text('\r\n'), text(), (original, typed) => {
        expect(fieldText(withTyped(toValueText(encode(original), 'text'), typed))).toBe(typed)
      }),
    )
  })

  it('has the same bytes in any other form', async () => {
    const form = fc.constantFrom<ValueForm>('json', 'text', 'bytes')
    const typed = fc.oneof(fc.json(), fc.string({ unit: aCharacter }))
    await fc.assert(
      fc.property(typed, fc.array(form), (text, forms) => {
        let value = withTyped(toValueText(encode('0')), text)
        const expected = toStored(value)
        fc.pre(typeof expected !== 'string')
        for (const next of forms) value = withForm(value, next) as typeof value
        expect(toStored(value)).toEqual(expected)
      }),
    )
  })
})

describe('the text of a value', () => {
  it('shows characters that would reverse or hide the text', () => {
    expect(toValueText(encode('"a\u202eb"')).text).toBe('"a\\u202eb"')
    expect(preview(encode('x\u0007y'))).toBe('x\\u0007y')
    expect(preview(Uint8Array.of(255, 0))).toBe('2 bytes')
  })

  it('shows JSON that is too deep to indent', () => {
    const deep = '['.repeat(60_000) + ']'.repeat(60_000)
    expect(toStored(toValueText(encode(deep)))).toEqual(encode(deep))
  })

  it('takes words without quotes, as the command line does', () => {
    expect(stored('left', 'json')).toEqual(encode('"left"'))
    expect(stored('2e12345', 'json')).toEqual(encode('"2e12345"'))
    expect(stored(' 12 ', 'json')).toEqual(encode('12'))
    expect(stored('left\n', 'json')).toEqual(encode('"left"'))
  })

  it('names what is wrong with a typed value', () => {
    for (const damaged of ['{', '[1', '"said "no""']) expect(stored(damaged, 'json')).toMatch(/choose Text/)
    expect(stored('0g', 'bytes')).toMatch(/hexadecimal/)
  })

  it('tells apart values that differ in one byte', async () => {
    const bytes = fc.oneof(
      fc.uint8Array({ minLength: 1, maxLength: 900, size: 'max' }),
      fc.constant(encode('ü'.repeat(400))),
    )
    await fc.assert(
      fc.property(bytes, fc.nat(), fc.nat(), (first, at, otherAt) => {
        const flipped = (index: number) => first.map((byte, i) => (i === index % first.length ? byte ^ 1 : byte))
        fc.pre(at % first.length !== otherAt % first.length)
        const values = [first, flipped(at), flipped(otherAt)]
        expect(new Set(values.map((value) => previewAmong(value, values))).size).toBe(3)
      }),
    )
  })
})
