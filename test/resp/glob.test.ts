/** The patterns of Redis. */

import { describe, expect, it } from 'vitest'
import { parseGlob } from '../../src/resp/glob.ts'

describe('a pattern', () => {
  it.each([
    ['*', '', true],
    ['a*', 'abc', true],
    ['*a?[😀-😎]', 'a😀😁', true],
    ['?\\', 'a\\', true],
    ['[ab', 'b', true],
    ['a*', 'ba', false],
    ['h?llo', 'hällo', true],
    ['h?llo', 'hllo', false],
    ['*b*d', 'abcbd', true],
    ['*b*d', 'abcbde', false],
    ['h[ae]llo', 'hello', true],
    ['h[^e]llo', 'hello', false],
    ['h[a-c]llo', 'hbllo', true],
    ['h[c-a]llo', 'hbllo', true],
    ['a\\*', 'a*', true],
    ['a\\*', 'ab', false],
    ['[\\]]', ']', true],
    ['socket.io#/#*', 'socket.io#/#room#', true],
    ['a\nb*', 'a\nbc', true],
  ])('%j matches %j: %s', (pattern, text, isFitting) => {
    expect(parseGlob(pattern).matches(text)).toBe(isFitting)
  })

  it('has the literal prefix that all its matches share', () => {
    expect(['a\\*b?c', 'users/*', '*', 'abc'].map((pattern) => parseGlob(pattern).prefix)).toEqual([
      'a*b',
      'users/',
      '',
      'abc',
    ])
  })

  it('is matched without exponential backtracking', () => {
    expect(parseGlob(`${'a*'.repeat(300)}b`).matches('a'.repeat(1_000))).toBe(false)
  })
})
