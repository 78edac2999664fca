/** Finds out from its first lines whether an input is newline-delimited JSON, JSON documents or a table, and reads it. */

import { invalidArgument } from '../../core/errors.ts'
import { parseJson } from '../../core/model/json-text.ts'
import { listNames } from './field-name.ts'
import type { RecordForm } from './import-record.ts'
import { readJsonDocuments } from './json-documents.ts'
import { isOpenJson } from './json-splitter.ts'
import { isBlank, type Line, type RecordLine, readLines, readText } from './line-reader.ts'
import { likelyColumns, readTable, separatorOf } from './table-rows.ts'
import { isTitleOf } from './table-title.ts'

const TITLE_LINES_MAX = 100
/** How many lines below a header are searched for another one. */
const RIVAL_LINES = 10
/** The search for a header ends at a longer line. */
const TITLE_CHARS_MAX = 20_000
/** Excel declares the separator of a table in a line before the header. */
const SEPARATOR_LINE = /^"?sep=([^"\r])"?\s*$/i
/** Such as `[Draft]` at the beginning of a title. */
const BRACKETED_WORDS = /^\s*\[[^[\]{"',]+\]/

/**
 * Yields each record of the input as one line of JSON. Unrecognized lines are skipped if they come before `fromLine`, or
 * are clearly the title of a table.
 */
export async function* readRecords(
  input: AsyncIterable<Uint8Array>,
  form: RecordForm,
  fromLine = 1,
): AsyncIterableIterator<RecordLine> {
  const lines = readLines(input)
  const head: Line[] = []
  /** The unrecognized lines that the user has not asked to skip. */
  const title: Line[] = []
  let [first, second] = await readHead(lines, head)
  let named: string | undefined
  while (first && second && kindOf(first, second) === undefined && separatorOf(first.text, form, named) === undefined) {
    const [, letter] = SEPARATOR_LINE.exec(first.text) ?? []
    const isWanted = letter === undefined && first.number >= fromLine
    if (first.number > TITLE_LINES_MAX || (isWanted && first.text.length > TITLE_CHARS_MAX)) break
    if (isWanted) title.push(first)
    named ??= letter
    head[first.number - 1] = { ...first, text: '' }
    ;[first, second] = await readHead(lines, head)
  }
  if (first === undefined) return
  const all = resume(head, lines)
  const kind = kindOf(first, second)
  const separator = kind === undefined ? separatorOf(first.text, form, named) : undefined
  const [titleStart] = title
  if (titleStart !== undefined) {
    const isClear =
      separator !== undefined && isTitleOf(title, first, separator) && !(await hasRival(first, lines, head, form))
    if (!isClear) {
      yield unrecognized(titleStart, form, separator === undefined ? undefined : first.number)
      return
    }
  }
  if (kind !== undefined && first.fault === undefined && form.textColumns?.length)
    throw invalidArgument('--text names columns of a table, but the input is JSON; omit it')
  if (kind === 'documents') {
    yield* readJsonDocuments(await readText(all), form.keyField)
  } else if (separator !== undefined) {
    const notes = titleStart === undefined ? [] : [titleNote(titleStart.number, first.number)]
    yield* readTable(all, first.text, separator, form, notes)
  } else if (kind === 'lines') {
    for await (const line of all) yield { ...line, next: line.number + 1 }
  } else {
    yield unrecognized(first, form)
  }
}

/** Whether one of the next lines could be the header too, as when the title mentions the key column. Adds them to `head`. */
async function hasRival(header: Line, lines: AsyncIterator<Line>, head: Line[], form: RecordForm): Promise<boolean> {
  while (head.length < header.number + RIVAL_LINES && head.at(-1)?.fault === undefined) {
    const next = await lines.next()
    if (next.done === true) break
    head.push(next.value)
  }
  return head.slice(header.number).some(({ text }) => separatorOf(text, form) !== undefined)
}

function titleNote(firstLine: number, headerLine: number): string {
  const skipped = firstLine === headerLine - 1 ? `line ${firstLine}` : `lines ${firstLine} to ${headerLine - 1}`
  return `skipped ${skipped} as a title: the header of the table is in line ${headerLine}`
}

/** `headerLine`: a later line that may be the header. */
function unrecognized(line: Line, { keyField = 'key' }: RecordForm, headerLine?: number): RecordLine {
  const columns = likelyColumns(line.text)
  const parts = [
    `not JSON, and no header of a table with a column ${JSON.stringify(keyField)}`,
    'a table begins with its header, --from-line skips a title, and --key COLUMN names another column',
  ]
  if (columns.length > 1) parts.push(`this line has the columns ${listNames(columns)}`)
  if (headerLine !== undefined)
    parts.push(
      `if line ${headerLine} is the header, pass --from-line ${headerLine}; otherwise remove the lines above the header`,
    )
  return { ...line, text: '', fault: parts.join('; ') }
}

/**
 * Newline-delimited JSON has a complete object on its first line. A lone object is a document, and is interpreted by
 * its fields.
 */
function kindOf({ text, fault }: Line, second: Line | undefined): 'lines' | 'documents' | undefined {
  if (fault !== undefined) return 'lines'
  const [bracketed] = BRACKETED_WORDS.exec(text) ?? []
  const mayBeArray = bracketed === undefined || parseJson(bracketed) !== undefined
  if (/^\s*\[/.test(text) && mayBeArray) return 'documents'
  if (/^\s*\{/.test(text)) return second === undefined || isOpenJson(text) ? 'documents' : 'lines'
  // The first line may be damaged.
  return second !== undefined && /^\s*\{/.test(second.text) ? 'lines' : undefined
}

/** Reads up to the second line that is not blank. Returns these two lines, and adds all lines to `head`. */
async function readHead(lines: AsyncIterator<Line>, head: Line[]): Promise<readonly Line[]> {
  const found = head.filter((line) => !isBlank(line))
  while (found.length < 2) {
    const next = await lines.next()
    if (next.done === true) break
    head.push(next.value)
    if (!isBlank(next.value)) found.push(next.value)
    // The input may be endless.
    if (next.value.fault !== undefined) break
  }
  return found
}

async function* resume(head: readonly Line[], lines: AsyncIterable<Line>): AsyncIterableIterator<Line> {
  yield* head
  yield* lines
}
