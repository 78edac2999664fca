/**
 * Converts Macintosh line ends to line feeds. Excel's "CSV (Macintosh)" ends each row with a carriage return, but breaks
 * lines within a cell with a line feed. So the first line end outside of a quoted cell decides for the whole input.
 * Inputs with other line ends pass unchanged, and keep the carriage returns in their cells.
 */

const LF = 0x0a
const CR = 0x0d
const QUOTE = 0x22
const BLANKS = Buffer.from(' \t\n')
const JSON_STARTS = Buffer.from('{[')
/** A quote after one of these opens a quoted cell, or continues it as a doubled quote. Any other quote is text. */
const BEFORE_OPENING_QUOTE = Buffer.from(',;|\t\n"')

type LineEnds = 'macintosh' | 'other'

/** Input and result are UTF-8. Only a carriage return at the end of a chunk waits for the next chunk. */
export async function* withLineFeeds(input: AsyncIterable<Uint8Array>): AsyncIterableIterator<Uint8Array> {
  const firstLine = new FirstLine()
  let ends: LineEnds | undefined
  let hasPendingReturn = false
  for await (const next of input) {
    const bytes: Uint8Array = hasPendingReturn ? Buffer.concat([Uint8Array.of(CR), next]) : next
    hasPendingReturn = ends !== 'other' && bytes.at(-1) === CR
    const length = hasPendingReturn ? bytes.length - 1 : bytes.length
    ends ??= firstLine.read(bytes, length)
    const chunk = bytes.subarray(0, length)
    yield ends === 'macintosh' ? replaceLoneReturns(chunk) : chunk
  }
  if (hasPendingReturn) yield Uint8Array.of(LF)
}

/** Looks for the end of the first line. Blank lines before it do not count. */
class FirstLine {
  #place: 'before' | 'json' | 'row' | 'quotedCell' = 'before'
  #previous = LF

  /** Reads the first `length` bytes, and may look at the one after them. `undefined`: the line has not ended yet. */
  read(bytes: Uint8Array, length: number): LineEnds | undefined {
    for (let at = 0; at < length; at++) {
      const byte = bytes[at] ?? 0
      const mayEnd = this.#place !== 'quotedCell'
      if (mayEnd && byte === CR && bytes[at + 1] !== LF) return 'macintosh'
      if (mayEnd && byte === LF && this.#place !== 'before') return 'other'
      if (byte !== CR) this.#advance(byte)
    }
    return undefined
  }

  #advance(byte: number): void {
    if (this.#place === 'before' && !BLANKS.includes(byte)) this.#place = JSON_STARTS.includes(byte) ? 'json' : 'row'
    if (byte === QUOTE && this.#place === 'quotedCell') this.#place = 'row'
    else if (byte === QUOTE && this.#place === 'row' && BEFORE_OPENING_QUOTE.includes(this.#previous))
      this.#place = 'quotedCell'
    this.#previous = byte
  }
}

function replaceLoneReturns(chunk: Uint8Array): Uint8Array {
  const copy = Buffer.from(chunk)
  for (let at = copy.indexOf(CR); at !== -1; at = copy.indexOf(CR, at + 1)) if (copy[at + 1] !== LF) copy[at] = LF
  return copy
}
