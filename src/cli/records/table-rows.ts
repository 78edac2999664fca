/**
 * Reads records from CSV and similar tables, as spreadsheets and databases export them. Each row is a record, and the
 * header names the fields. Even the last row may change the type of a column, so a first pass copies the table into a
 * spool, and a second pass yields the records.
 *
 * Spaces are part of a cell (RFC 4180), except around its quotes. If the header has spaces after its separators, as in
 * `key, value`, the table was probably typed by hand, and all cells are trimmed.
 */

import { pipeline } from 'node:stream/promises'
import { setImmediate } from 'node:timers/promises'
import { CsvError, parse } from 'csv-parse'
import { invalidArgument } from '../../core/errors.ts'
import { untypedJson } from '../terminal/value-form.ts'
import { CommentedRows } from './commented-rows.ts'
import { matchListed, matchName } from './field-name.ts'
import type { RecordForm } from './import-record.ts'
import { type Line, type RecordLine, readLines, textOfLine } from './line-reader.ts'
import { toMergedType } from './merged-record.ts'
import { Spool } from './spool.ts'
import { type ColumnRole, quotingOf, SHORTENED, TableColumn } from './table-column.ts'

export const SEPARATORS: readonly string[] = [',', ';', '\t', '|']
/** The fields of a record by their lower-case names, since a header may use any case. */
const FIELDS = new Map(['key', 'value', 'base64', 'ttl', 'expiresAt'].map((name) => [name.toLowerCase(), name]))
const OBJECT_NOTE = 'the table has no column "value": each value is an object of the other columns'
/** The parser cannot tell these two causes apart. */
const OPEN_QUOTE = 'a quote in this row does not close, or a quoted cell has quotes inside; write inner quotes as ""'

const LINES_PER_TURN = 500

const PARSER = {
  record_delimiter: ['\r\n', '\n'],
  relax_column_count: true,
  relax_quotes: true,
  raw: true,
  // An unclosed quote would pull the rest of the input into one cell. No node stores a value of this size.
  max_record_size: 32 * 1024 * 1024,
}
/** Spaces around the quotes of a cell. */
const SPACED_QUOTES = /^\s+"[^"]*"\s*$/

/** A parsed row, or the reason why it is invalid. */
interface Row extends Omit<RecordLine, 'text'> {
  readonly cells: readonly string[]
  /** The indexes of the cells in quotes. */
  readonly quoted: readonly number[]
}

/** Returns the separator of a table whose header is `line`; `undefined` if no column has the name of the key field. */
export function separatorOf(line: string, { keyField }: RecordForm, named?: string): string | undefined {
  return (named === undefined ? SEPARATORS : [named]).find((delimiter) => {
    const names = namesIn(line, delimiter).map((name) => fieldOf(name, keyField))
    return names.length > 1 && names.includes(matchName(keyField ?? 'key', names))
  })
}

/** Guesses the columns of a header that lacks the key field, using the separator that yields the most. */
export function likelyColumns(line: string): readonly string[] {
  const candidates = SEPARATORS.map((separator) => namesIn(line, separator))
  return candidates.reduce((most, names) => (names.length > most.length ? names : most))
}

function namesIn(header: string, separator: string): string[] {
  return header.split(separator).map((name) => name.trim().replace(/^"(.*)"$/, '$1'))
}

function fieldOf(name: string, keyField: string | undefined): string {
  return keyField === undefined ? (FIELDS.get(name.toLowerCase()) ?? name) : name
}

/** `header` is the first of `lines` that is not blank. `titleNotes` are passed on with the notes about the table. */
export async function* readTable(
  lines: AsyncIterable<Line>,
  header: string,
  separator: string,
  typedForm: RecordForm,
  titleNotes: readonly string[],
): AsyncGenerator<RecordLine> {
  checkOneLine(header)
  const keyField = typedForm.keyField && matchName(typedForm.keyField, namesIn(header, separator))
  const form = { ...typedForm, keyField }
  const spool = new Spool()
  const comments = new CommentedRows()
  let columns: readonly TableColumn[] = []
  let keyNote: string | undefined
  let shortRowNote: string | undefined
  try {
    const lastLine = await parseRows(lines, separator, header.includes(`${separator} `), (row) => {
      const { cells, quoted, number } = row
      if (columns.length === 0 && row.fault === undefined) {
        columns = columnsOf(cells, separator, form)
        const names = columns.map(({ name }) => name)
        comments.setHeader(row, matchListed(form.textColumns ?? [], names).includes(names[0] ?? ''))
        return
      }
      // A comment must not influence the types of the columns.
      const commentFault = comments.faultOf(row)
      if (commentFault !== undefined) {
        spool.add(JSON.stringify({ ...row, fault: commentFault }))
        return
      }
      const key = cells[columns.findIndex(({ name }) => name === (form.keyField ?? 'key'))] ?? ''
      if (key !== key.trim())
        keyNote ??= `line ${number}: the key ${JSON.stringify(key)} has spaces around it, which are a part of it`
      if (cells.length === 1)
        shortRowNote ??= `line ${number}: the row has no ${JSON.stringify(separator)} as in the header, so it is one cell, and its other columns are empty`
      const fault = row.fault ?? faultOf(cells, columns.length) ?? faultOfKey(key, form)
      const mergedAt = mergedCellOf(cells, columns, form)
      for (const [at, column] of columns.entries())
        if (fault === undefined && at !== mergedAt) column.survey(cells[at] ?? '', number, quoted.includes(at))
      spool.add(JSON.stringify({ ...row, fault }))
    })
    const quoting = quotingOf(columns)
    for (const column of columns) column.conclude(quoting)
    const isObject = form.keyField === undefined && !columns.some(({ name }) => name === 'value' || name === 'base64')
    const remarks = [
      ...titleNotes,
      isObject ? OBJECT_NOTE : undefined,
      keyNote,
      shortRowNote,
      ...columns.map((column) => column.note()),
    ]
    const notes = remarks.filter((note) => note !== undefined)
    for await (const line of readLines(spool.bytes())) {
      const row: Row = JSON.parse(textOfLine(line))
      const { number, next, fault } = row
      yield { number, next, fault, text: toJson(row, columns, form, isObject), notes, isConverted: true }
    }
    yield { number: lastLine, text: '' }
  } finally {
    spool.close()
  }
}

/** Rows with Macintosh line ends after a title with other line ends would all be read as names of columns. */
function checkOneLine(header: string): void {
  const unquoted = header.trim().replace(/"[^"]*(?:"|$)/g, '')
  if (unquoted.includes('\r'))
    throw invalidArgument('the table has other line ends than the lines before it; remove those lines')
}

/**
 * Calls `take` with each non-blank row, and returns the number of the last line. A parse error is passed as a row with
 * a `fault`.
 */
async function parseRows(
  lines: AsyncIterable<Line>,
  delimiter: string,
  trim: boolean,
  take: (row: Row) => void,
): Promise<number> {
  let number = 1
  const onRecord = (parsed: unknown): null => {
    const { record, raw } = parsed as { readonly record: readonly string[]; readonly raw: string }
    // If the parser has already unquoted the cell, its quotes are doubled in `raw`. The option `cast` reports that too,
    // but is several times slower.
    const cells = record.map((cell) =>
      SPACED_QUOTES.test(cell) && raw.includes(cell) ? cell.trim().slice(1, -1) : cell,
    )
    // A quoted cell may have several lines.
    const next = number + cells.join().split('\n').length
    if (record.some((cell) => hasSwallowedRows(cell, raw))) take({ cells: [], quoted: [], number, fault: OPEN_QUOTE })
    else if (cells.some((cell) => cell.trim() !== ''))
      take({ cells, quoted: quotedCells(record, raw, delimiter), number, next })
    number = next
    return null
  }
  const texts = async function* (): AsyncGenerator<string> {
    for await (const line of lines) {
      yield `${textOfLine(line)}\n`
      // A fast pipe would keep the event loop busy for seconds, and the client would lose its node.
      if (line.number % LINES_PER_TURN === 0) await setImmediate()
    }
  }
  try {
    await pipeline(texts, parse({ ...PARSER, delimiter, trim, on_record: onRecord }).resume())
  } catch (error) {
    if (!(error instanceof CsvError)) throw error
    const isOpen = error.code === 'CSV_QUOTE_NOT_CLOSED' || error.code === 'CSV_MAX_RECORD_SIZE'
    const fault = isOpen ? OPEN_QUOTE : 'text follows the closing quote of a cell'
    take({ cells: [], quoted: [], number, fault })
  }
  return number - 1
}

/** The parser tolerates stray quotes, so a quote that does not close extends to the next quote in a later row. */
function hasSwallowedRows(cell: string, raw: string): boolean {
  return cell.includes('\n') && !raw.includes(`"${cell.replaceAll('"', '""')}"`)
}

function quotedCells(cells: readonly string[], raw: string, delimiter: string): readonly number[] {
  const pieces = raw.includes('"') ? raw.split(delimiter) : []
  const quoted: number[] = []
  for (let [at, piece] = [0, 0]; piece < pieces.length && at < cells.length; at++) {
    if (pieces[piece]?.trimStart().startsWith('"')) quoted.push(at)
    piece += cells[at]?.split(delimiter).length ?? 1
  }
  return quoted
}

/** Throws `ERR_INVALID_ARGUMENT`. */
function columnsOf(header: readonly string[], separator: string, form: RecordForm): readonly TableColumn[] {
  const { keyField, codec, textColumns = [] } = form
  const names = header.map((name) => fieldOf(name.trim(), keyField))
  const twice = names.find((name, at) => name !== '' && names.indexOf(name) !== at)
  if (twice !== undefined) throw invalidArgument(`two columns have the name ${JSON.stringify(twice)}; rename one`)
  const texts = matchListed(textColumns, names)
  const unknown = texts.find((name) => !names.includes(name))
  if (unknown !== undefined)
    throw invalidArgument(`--text ${unknown} names no column; the table has ${names.join(', ')}`)
  const roleOf = (name: string): ColumnRole => {
    if (name === '' || name === 'key' || texts.includes(name) || codec === 'string' || codec === 'bytes') return 'text'
    if (keyField !== undefined) return name === keyField ? 'key' : 'field'
    return name === 'value' ? name : FIELDS.has(name.toLowerCase()) ? 'text' : 'field'
  }
  return names.map((name) => new TableColumn(name, roleOf(name), separator))
}

function faultOf(cells: readonly string[], columns: number): string | undefined {
  if (cells.slice(columns).every((cell) => cell === '')) return undefined
  return `the row has ${cells.length} cells, but the header ${columns}; put quotes around a cell with a separator`
}

function faultOfKey(key: string, { keyField = 'key' }: RecordForm): string | undefined {
  if (key.trim() === '') return `the row has no key: its cell in the column ${JSON.stringify(keyField)} is empty`
  if (!SHORTENED.test(key)) return undefined
  return `the key ${key} has lost digits in a spreadsheet; format its column as text, and save the table again`
}

/**
 * The index of the `value` cell if the row has a merged `type`, and otherwise -1. That cell is JSON regardless of its
 * column's type.
 */
function mergedCellOf(cells: readonly string[], columns: readonly TableColumn[], { keyField }: RecordForm): number {
  if (keyField !== undefined) return -1
  const names = columns.map(({ name }) => name)
  const type = toMergedType(cells[names.indexOf(matchName('type', names))])
  return type === undefined ? -1 : names.indexOf('value')
}

/**
 * Converts a row to a record. With `isObject`, the value is an object of all columns other than the record's own
 * fields.
 */
function toJson({ cells, quoted }: Row, columns: readonly TableColumn[], form: RecordForm, isObject: boolean): string {
  const mergedAt = mergedCellOf(cells, columns, form)
  const [record, value]: [string[], string[]] = [[], []]
  for (const [at, column] of columns.entries()) {
    const [{ name }, cell] = [column, cells[at] ?? '']
    const isOwn = form.keyField === undefined && (!isObject || FIELDS.has(name.toLowerCase()))
    if (name === '' || (isOwn && name !== 'value' && cell.trim() === '')) continue
    // These cells are typed individually, so that a `ttl` column may mix 30s and 5000.
    const isUntyped = at === mergedAt || (isOwn && (name === 'ttl' || name === 'expiresAt'))
    const json = isUntyped
      ? untypedJson(cell.trim())
      : column.toJson(isOwn && name !== 'key' && name !== 'value' ? cell.trim() : cell, quoted.includes(at))
    const members = isObject && !isOwn ? value : record
    members.push(`${JSON.stringify(name)}:${json}`)
  }
  if (isObject) record.push(`"value":{${value.join()}}`)
  return `{${record.join()}}`
}
