/**
 * Text input is UTF-8, unless a byte order mark declares UTF-16, as in files from PowerShell and Excel. The mark belongs
 * to the file and not to the text.
 */

import { TextDecoder } from 'node:util'
import { HearsayError } from '../core/errors.ts'

const UTF8_MARK = Buffer.from('\ufeff')

export const WIDE_TEXT =
  'has zero bytes, like UTF-32 or UTF-16 without a byte order mark; save the file as UTF-8, or convert it with iconv'

/** These encodings often pass for valid UTF-8, but then have a zero byte at the beginning of each line. */
export function isWideText(text: string): boolean {
  return text.includes('\0') && /^.?\0/m.test(text)
}

/** Removes the mark, and converts UTF-16. Rejects with `ERR_INVALID_VALUE` if UTF-16 is damaged. */
export async function* toUtf8(input: AsyncIterable<Uint8Array>): AsyncIterableIterator<Uint8Array> {
  let head: Uint8Array | undefined = new Uint8Array(0)
  let utf16: TextDecoder | undefined
  for await (const chunk of input) {
    if (head === undefined) {
      yield utf16 === undefined ? chunk : convert(utf16, chunk)
      continue
    }
    head = Buffer.concat([head, chunk])
    // Only the beginning of a mark waits for more bytes, so that a lone newline from a terminal passes.
    if (head.length < UTF8_MARK.length && (head[0] ?? 0xff) >= 0xef) continue
    const encoding = encodingOf(head)
    if (encoding !== 'utf-8') utf16 = new TextDecoder(encoding, { fatal: true })
    yield utf16 === undefined ? withoutUtf8Mark(head) : convert(utf16, head)
    head = undefined
  }
  if (head !== undefined && encodingOf(head) === 'utf-8') yield head
  if (utf16 !== undefined) yield convert(utf16)
}

/** The text of a whole file. */
export function textOf(bytes: Uint8Array): string {
  return new TextDecoder(encodingOf(bytes)).decode(bytes)
}

function encodingOf([first, second]: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' {
  if (first === 0xff && second === 0xfe) return 'utf-16le'
  return first === 0xfe && second === 0xff ? 'utf-16be' : 'utf-8'
}

function withoutUtf8Mark(bytes: Uint8Array): Uint8Array {
  return UTF8_MARK.equals(bytes.subarray(0, UTF8_MARK.length)) ? bytes.subarray(UTF8_MARK.length) : bytes
}

/** Without `chunk`, the input has ended. */
function convert(decoder: TextDecoder, chunk?: Uint8Array): Uint8Array {
  try {
    return Buffer.from(decoder.decode(chunk, { stream: chunk !== undefined }))
  } catch {
    throw new HearsayError(
      'ERR_INVALID_VALUE',
      `the input is damaged or truncated: it begins as ${decoder.encoding}, but is not valid in that encoding`,
    )
  }
}
