/** yargs would convert, unquote or regroup some words. A command line must reach its verb exactly as it was typed. */

import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import type { Flags } from '../../../src/cli/command/flags.ts'
import { parseWords } from '../../../src/cli/command/parsed-words.ts'

const FLAGS: Flags = { prefix: { type: 'string', describe: '' }, json: { type: 'boolean', describe: '' } }
const PIECES = [
  'help',
  '007',
  '1e3',
  '0x10',
  'true',
  'false',
  '-',
  '=',
  '.',
  '_',
  '%',
  '%95;',
  '"',
  "'",
  ' ',
  '\n',
  'é',
]
const anyWord = fc.array(fc.constantFrom(...PIECES), { maxLength: 4 }).map((pieces) => pieces.join(''))
const undashedWord = anyWord.filter((word) => !word.startsWith('-'))
const operand = fc.oneof(undashedWord, fc.constantFrom('-', '-5', '-.5', '---', '--=x'))

it('preserves operands, even after a boolean flag', async () => {
  await fc.assert(
    fc.property(fc.array(operand), (words) => {
      expect(parseWords(['--json', ...words], FLAGS).operands).toEqual(words)
    }),
  )
})

it('preserves all words after --', async () => {
  await fc.assert(
    fc.property(fc.array(fc.oneof(anyWord, fc.constantFrom('--', '--json', '-h'))), (words) => {
      expect(parseWords(['--', ...words], FLAGS)).toEqual({ flags: {}, operands: words, lackingValue: undefined })
    }),
  )
})

it('keeps each value of a repeated flag, in both spellings', async () => {
  const nextWord = fc.oneof(undashedWord, fc.constantFrom('-', '-5', '-5h', '-.x'))
  await fc.assert(
    fc.property(anyWord, nextWord, (joined, next) => {
      expect(parseWords([`--prefix=${joined}`, '--prefix', next], FLAGS).flags).toEqual({ prefix: [joined, next] })
    }),
  )
})

it.each([[['--prefix']], [['--prefix', '--json']], [['--prefix', '--', 'a']]])('finds no value in %j', (words) => {
  expect(parseWords(words, FLAGS).lackingValue).toBe('prefix')
})

it.each(['_', '$0', 'prefix.a', 'dataDir'])('gives the flag --%s no special meaning', (name) => {
  expect(parseWords([`--${name}=x`], FLAGS)).toEqual({ flags: { [name]: ['x'] }, operands: [] })
})
