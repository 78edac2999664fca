/**
 * Converts text input to UTF-8 without a byte order mark. Editors and PowerShell begin files with such a mark, or save
 * them as UTF-16. The mark belongs to the file and not to the text.
 */

import { HearsayError } from '../core/errors.ts'

/** Rejects with `ERR_INVALID_VALUE` if UTF-16 is damaged. */
export async function* toUtf8(input: AsyncIterable<Uint8Array>): AsyncIterableIterator<Uint8Array> {
  let head: Uint8Array | undefined = new Uint8Array(0)
  let decoder: InstanceType<typeof TextDecoder> | undefined
  const decode = (chunk?: Uint8Array): Uint8Array => {
    try {
      return Buffer.from(decoder?.decode(chunk, { stream: chunk !== undefined }) ?? '')
    } catch {
      throw new HearsayError('ERR_INVALID_VALUE', `the input is damaged: it begins as ${decoder?.encoding}, but is not`)
    }
  }
  const begin = (first: Uint8Array): Uint8Array => {
    const encoding = utf16Of(first)
    const hasMark = first[0] === 0xef && first[1] === 0xbb && first[2] === 0xbf
    if (encoding === undefined) return hasMark ? first.subarray(3) : first
    decoder = new TextDecoder(encoding, { fatal: true })
    return decode(first)
  }
  for await (const chunk of input) {
    if (head === undefined) {
      yield decoder === undefined ? chunk : decode(chunk)
      continue
    }
    head = head.length === 0 ? chunk : Buffer.concat([head, chunk])
    if (isUndecided(head)) continue
    yield begin(head)
    head = undefined
  }
  if (head !== undefined && head.length > 0) yield begin(head)
  if (decoder !== undefined) yield decode()
}

/** The text of a whole file. */
export function textOf(bytes: Uint8Array): string {
  return new TextDecoder(utf16Of(bytes)).decode(bytes)
}

/** Whether more bytes are needed to detect the encoding. A lone newline from a terminal must pass without waiting. */
function isUndecided({ length, 0: a = 0, 1: b }: Uint8Array): boolean {
  return length < 4 && (a === 0 || a >= 0xef || b === 0 || (length === 1 && a !== 10))
}

function utf16Of([a = 0, b = 0, c = 0, d = 0]: Uint8Array): 'utf-16le' | 'utf-16be' | undefined {
  if ((a === 0xff && b === 0xfe) || (a > 0 && b === 0 && c > 0 && d === 0)) return 'utf-16le'
  if ((a === 0xfe && b === 0xff) || (a === 0 && b > 0 && c === 0 && d > 0)) return 'utf-16be'
  return undefined
}
