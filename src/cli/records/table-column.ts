/**
 * Infers the type of a table column from all its cells. A column is imported as numbers, booleans or JSON only if every
 * cell converts to that type without loss, and otherwise as text. There are two exceptions: settings of several types
 * each keep their own, and `BooleanCells` finds the booleans among text. Surprising results are explained in a note.
 */

import { misreadNumber } from '../../core/model/json-numbers.ts'
import { parseJson } from '../../core/model/json-text.ts'
import { flagWith } from '../../diagnosis/advised-commands.ts'
import { fitText } from '../terminal/style.ts'
import { untypedJson } from '../terminal/value-form.ts'
import { BooleanCells, type Spelling } from './boolean-cells.ts'
import { isTranslatedBoolean } from './boolean-words.ts'

/** `padded`: a number with zeros at the end of its decimals, such as 12.50. `ambiguous`: text that may mean a number. */
type CellKind = 'empty' | 'number' | 'padded' | 'boolean' | 'json' | 'ambiguous' | 'text'

type ColumnType = 'text' | 'uniform' | 'mixed'

/** `key`: the cells become keys. `value`: the cells are whole values, perhaps of unrelated settings. */
export type ColumnRole = 'key' | 'value' | 'field' | 'text'

/** Spreadsheets write long numbers in this way, without their last digits. */
export const SHORTENED: RegExp = /^\d(?:[.,]\d+)?E\+\d+$/
/** Numbers whose separator marks decimals in some locales, and thousands in others. */
const AMBIGUOUS = /^[-+]?(?:\d+,\d+|\d{1,3}(?:,\d{3})+(?:\.\d+)?|\d{1,3}(?:[.\s]\d{3})+,\d+)$/
const THOUSANDS = /^[-+]?[1-9]\d{0,2}(?:\.\d{3})+$/
/** Matches column names that suggest identifiers instead of quantities. */
const CODE_NAME = /(?:^|[^a-z])(?:id|zip|plz|(?:zip|post|postal)?code|(?:tele)?phone|sku|account|number|no|nr)$/i
/** Longer cells are cut in notes. */
const SHOWN_COLUMNS_MAX = 40

/**
 * What the quotes of a table say. `all`: nothing, since every cell has them. `marksText`: the table has unquoted numbers,
 * so a quoted number or boolean is text. `some`: they were set where needed, or by hand.
 */
export type Quoting = 'all' | 'marksText' | 'some'

export function quotingOf(columns: readonly TableColumn[]): Quoting {
  if (columns.some((column) => column.hasBareNumber)) return 'marksText'
  return columns.some((column) => column.hasBareCell) ? 'some' : 'all'
}

export class TableColumn {
  readonly name: string
  readonly #role: ColumnRole
  /**
   * Whether the table is comma-separated. Spreadsheets use another separator in locales where a point marks thousands.
   */
  readonly #hasCommas: boolean
  /** The first cell of each kind, with its line. */
  readonly #examples = new Map<CellKind, string>()
  /** The number of cells that are not empty. */
  #cellCount = 0
  readonly #booleans = new BooleanCells()
  #decimalsMin = Number.POSITIVE_INFINITY
  #paddedDecimalsMax = 0
  /** The first number or boolean in quotes, with its line. */
  #quoted: string | undefined
  #quotesMeanText = false
  #type: ColumnType = 'text'
  hasBareNumber = false
  hasBareCell = false

  constructor(name: string, role: ColumnRole, separator: string) {
    this.name = name
    this.#role = role
    this.#hasCommas = separator === ','
  }

  /** Records the kind of a cell. */
  survey(cell: string, line: number, isQuoted: boolean): void {
    const kind = this.#kindOf(cell)
    if (kind === 'empty') return
    const example = (): string => `${fitText(cell, SHOWN_COLUMNS_MAX)} in line ${line}`
    this.#examples.getOrInsertComputed(kind, example)
    this.#cellCount++
    const mayBeBoolean = kind === 'boolean' || isTranslatedBoolean(cell.trim())
    const hasValues = this.#role === 'value' || this.#role === 'field'
    if (mayBeBoolean && hasValues) this.#booleans.add(cell.trim(), isQuoted, line)
    const isNumber = kind === 'padded' || kind === 'number'
    if (isQuoted && (isNumber || kind === 'boolean')) this.#quoted ??= example()
    this.hasBareNumber ||= isNumber && !isQuoted
    this.hasBareCell ||= !isQuoted
    const decimals = /\.(\d+)/.exec(cell)?.[1]?.length ?? Number.POSITIVE_INFINITY
    if (kind === 'padded') this.#paddedDecimalsMax = Math.max(this.#paddedDecimalsMax, decimals)
    if (isNumber) this.#decimalsMin = Math.min(this.#decimalsMin, decimals)
  }

  /** Decides the type. Must be called after the last `survey`, and before `toJson` and `note`. */
  conclude(quoting: Quoting): void {
    const examples = this.#examples
    this.#quotesMeanText = quoting === 'marksText'
    if (this.#quotesMeanText && this.#quoted !== undefined && !examples.has('text'))
      examples.set('text', `the quotes around ${this.#quoted}`)
    this.#type = this.#commonType()
    if (this.#type === 'uniform') return
    const hasSettings = this.#role === 'value'
    this.#booleans.conclude({ cellCount: this.#cellCount, hasSettings, isAllQuoted: quoting === 'all' })
  }

  toJson(cell: string, isQuoted: boolean): string {
    const boolean = this.#booleans.booleanOf(cell, isQuoted)
    if (boolean !== undefined) return String(boolean)
    const kind = this.#type === 'text' ? 'text' : this.#kindOf(cell)
    const isMarked = isQuoted && this.#quotesMeanText && kind !== 'json' && kind !== 'empty'
    if (kind === 'text' || kind === 'ambiguous' || isMarked) return JSON.stringify(cell)
    if (kind === 'boolean') return cell.trim().toLowerCase()
    if (this.#type === 'mixed') return untypedJson(cell)
    return kind === 'empty' ? 'null' : cell.trim()
  }

  /** Explains the inferred type, or returns `undefined` if it is obvious. */
  note(): string | undefined {
    const remarks = [this.#typeNote(), this.#doubtfulBooleanNote()].filter((remark) => remark !== undefined)
    return remarks.length === 0 ? undefined : `the column ${JSON.stringify(this.name)} ${remarks.join('; it ')}`
  }

  #typeNote(): string | undefined {
    const [type, examples] = [this.#type, this.#examples]
    const padded = examples.get('padded')
    const ambiguous = examples.get('ambiguous')
    const asText = `${flagWith('--text', this.name)} keeps its cells as text`
    if (type === 'mixed') {
      const doubtful = ambiguous ?? padded
      const except = doubtful === undefined ? '' : `, but ${doubtful} is stored as text; write numbers as 1234.5`
      return `mixes numbers, booleans, JSON or text, and each keeps its type${except}; ${asText}`
    }
    if (type === 'uniform' && padded !== undefined)
      return `holds numbers, and programs drop the last zeros of ${padded}; ${asText}`
    if (type === 'uniform')
      return this.#mayHoldCodes() ? `is stored as numbers, but may hold ids or codes; ${asText}` : undefined
    if (this.#role === 'text') return undefined
    const boolean = this.#booleans.spellings.find(({ value }) => value !== undefined)
    if (boolean !== undefined)
      return `has booleans, such as ${boolean.word} in line ${boolean.line}, and any other cells are stored as text; ${asText}`
    if (ambiguous !== undefined)
      return `is stored as text: ${ambiguous} may be a number or text; write numbers as 1234.5`
    if (!examples.has('text') && this.#paddedDecimalsMax > this.#decimalsMin)
      return `is stored as text: ${padded} ends in a zero and the cells differ in their decimals, as the versions 1.10 and 1.9 do; for numbers, give all cells the same number of decimals`
    const odd = examples.get('text') ?? padded ?? [...examples.values()].at(-1)
    return examples.size < 2 && padded === undefined ? undefined : `is stored as text, because of ${odd}`
  }

  #doubtfulBooleanNote(): string | undefined {
    const staysText = ({ word, isQuoted }: Spelling): boolean => this.toJson(word, isQuoted).startsWith('"')
    const doubtful = this.#booleans.spellings.find(staysText)
    if (doubtful === undefined) return undefined
    const remedy = `write TRUE or FALSE without quotes${this.#role === 'value' ? '' : ' in most cells of the column'}`
    return `has ${doubtful.word} in line ${doubtful.line}, which is stored as text; if it is a boolean, ${remedy}`
  }

  /**
   * Whether the numbers may really be identifiers. Keys stay text anyway, so for a key column this matters only if it
   * had quotes.
   */
  #mayHoldCodes(): boolean {
    if (!this.#examples.has('number')) return false
    if (this.#role === 'key') return this.#quoted !== undefined
    return CODE_NAME.test(this.name.replace(/(?<=[a-z])(?=[A-Z])/g, ' '))
  }

  #commonType(): ColumnType {
    const has = (kind: CellKind): boolean => this.#examples.has(kind)
    const types = [has('number') || has('padded'), has('boolean'), has('json')].filter(Boolean).length
    if (this.#role === 'value' && types > 1) return 'mixed'
    // 1.10 and 1.9 in one column are version numbers. Prices would all have the same number of decimals.
    const hasVersions = this.#paddedDecimalsMax > this.#decimalsMin
    const hasText = has('text') || has('ambiguous') || hasVersions
    const changesKeys = this.#role === 'key' && (has('padded') || has('boolean') || has('json'))
    return this.#role === 'text' || types !== 1 || hasText || changesKeys ? 'text' : 'uniform'
  }

  #kindOf(cell: string): CellKind {
    const text = cell.trim()
    if (text === '' || text === 'null') return this.#role === 'key' ? 'text' : 'empty'
    // Spreadsheets write TRUE, and Python writes True.
    if (/^(true|false)$/i.test(text)) return 'boolean'
    if (SHORTENED.test(text) || AMBIGUOUS.test(text) || (!this.#hasCommas && THOUSANDS.test(text))) return 'ambiguous'
    if (/^["[{]/.test(text)) return parseJson(text) === undefined ? 'text' : 'json'
    // Most integers above 2^53 would be rounded. Treat even the exact ones as text, so that such ids always get the
    // same type.
    if (!(Math.abs(Number(text)) <= Number.MAX_SAFE_INTEGER)) return 'text'
    if (String(Number(text)) === text) return 'number'
    if (!/^-?(0|[1-9]\d*)\.\d+$/.test(text) || misreadNumber(`[${text}]`) !== undefined) return 'text'
    return text.endsWith('0') ? 'padded' : 'number'
  }
}
