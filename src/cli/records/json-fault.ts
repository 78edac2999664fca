/**
 * Finds the line of a syntax error in JSON. `JSON.parse` gives no position for some errors, and counts lines from the
 * start of the record instead of the start of the file.
 */

import { endOfString } from '../../core/model/json-numbers.ts'
import { jsonFault } from '../terminal/value-form.ts'
import { skipSpace } from './json-splitter.ts'

export interface JsonFault {
  /** The line to correct. */
  readonly line: number
  readonly why: string
}

type Expected = 'value' | 'name' | 'colon' | 'separator'

const ENGINE_LINE = / \(line \d+(?: column \d+)?\)$/
const ENGINE_POSITION = /(?: in JSON)? at position \d+$/
const SCALAR = /true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][-+]?\d+)?/y

/** The error of `JSON.parse`, without the line number that it counts. Returns `undefined` for valid JSON. */
export function syntaxErrorOf(json: string): string | undefined {
  return jsonFault(json)?.replace(ENGINE_LINE, '')
}

/** `firstLine` is the number of the line on which `json` begins. Returns `undefined` for valid JSON. */
export function findJsonFault(json: string, firstLine: number): JsonFault | undefined {
  const why = syntaxErrorOf(json)?.replace(ENGINE_POSITION, '').replace(/\s+/g, ' ')
  if (why === undefined) return undefined
  const { at, expected } = firstInvalidToken(json)
  const before = json.slice(0, at).trimEnd()
  const lineAt = (offset: number): number => firstLine + json.slice(0, offset).split('\n').length - 1
  const line = lineAt(at)
  const previousLine = lineAt(before.length)
  // A missing or extra comma is noticed only at the next token.
  const isAfterExtraComma = before.endsWith(',') && /[\]}]/.test(json.charAt(at))
  const isNoticedLate = expected === 'separator' || isAfterExtraComma || at === json.length
  if (isNoticedLate && previousLine < line) return { line: previousLine, why: `${why}, before line ${line}` }
  return { line, why }
}

function firstInvalidToken(json: string): { readonly at: number; readonly expected: Expected } {
  const closers: string[] = []
  let expected: Expected = 'value'
  let mayClose = false
  for (let at = skipSpace(json, 0); ;) {
    const letter = json.charAt(at)
    const opens: boolean = expected === 'value' && (letter === '{' || letter === '[')
    let end: number | undefined = at + 1
    if (opens) {
      closers.push(letter === '{' ? '}' : ']')
      expected = letter === '{' ? 'name' : 'value'
    } else if (mayClose && letter === closers.at(-1)) {
      closers.pop()
      expected = 'separator'
    } else if (expected === 'separator' && letter === ',' && closers.length > 0) {
      expected = closers.at(-1) === '}' ? 'name' : 'value'
    } else if (expected === 'colon' && letter === ':') {
      expected = 'value'
    } else {
      const mayBeScalar = expected === 'value' || (expected === 'name' && letter === '"')
      end = mayBeScalar ? endOfScalar(json, at) : undefined
      if (end === undefined) return { at, expected }
      expected = expected === 'name' ? 'colon' : 'separator'
    }
    mayClose = opens || expected === 'separator'
    at = skipSpace(json, end)
  }
}

/** The offset after the string, number, boolean or null at `at`; `undefined` if no valid one begins there. */
function endOfScalar(json: string, at: number): number | undefined {
  if (json[at] === '"') {
    const end = endOfString(json, at)
    return end !== undefined && jsonFault(json.slice(at, end)) === undefined ? end : undefined
  }
  SCALAR.lastIndex = at
  return SCALAR.test(json) ? SCALAR.lastIndex : undefined
}
