/**
 * Writes logs to stderr, one line each, before the call returns, so that the last lines of a dying process survive.
 * `json` is the format of pino. `text` shows the same for people: time (UTC), level, node, message, and the fields as
 * key=value. Untrusted text cannot break a line or send control codes to a terminal.
 */
import { type InspectColor, styleText } from 'node:util'
import { pino } from 'pino'
import type { Logger } from '../core/ports.ts'

/** The minimum level that is logged. */
export type LogLevel = 'debug' | 'info' | 'warn' | 'error' | 'silent'

export interface LoggerOptions {
  readonly level: LogLevel
  readonly format: 'text' | 'json'
  /** The node's name, added to every line. */
  readonly name?: string
  /** Receives whole lines. Default: stderr. */
  readonly destination?: { write(line: string): void }
}

/**
 * How much output is buffered while stderr is unwritable, for example on a full disk. Further lines are lost, and the
 * node continues.
 */
const BACKLOG_BYTES_MAX = 1_048_576

const LEVEL_COLOURS: Readonly<Record<string, InspectColor>> = {
  debug: 'gray',
  info: 'cyan',
  warn: 'yellow',
  error: 'red',
}

interface LogLine {
  readonly level: string
  readonly time: string
  readonly node?: string
  readonly msg?: string
  readonly [field: string]: unknown
}

/** Creates a logger. The field names `level`, `time`, `node` and `msg` are reserved. */
export function createLogger(options: LoggerOptions): Logger {
  const destination = options.destination ?? standardError()
  const colours = options.destination === undefined && process.stderr.isTTY && !process.env.NO_COLOR
  const text = { write: (line: string) => destination.write(formatLine(JSON.parse(line) as LogLine, colours)) }
  return pino(
    {
      level: options.level,
      base: options.name === undefined ? null : { node: options.name },
      timestamp: pino.stdTimeFunctions.isoTime,
      formatters: { level: (level) => ({ level }), log: spellErrors },
    },
    options.format === 'json' ? destination : text,
  )
}

function standardError(): { write(line: string): void } {
  const stderr = pino.destination({ fd: 2, sync: true, maxLength: BACKLOG_BYTES_MAX })
  // If stderr fails, there is no other place to report that.
  stderr.on('error', () => undefined)
  return stderr
}

/**
 * Replaces each `Error` in a field by its type, message, code and stack, because `JSON.stringify` would omit most of
 * them.
 */
function spellErrors(fields: Record<string, unknown>): Record<string, unknown> {
  const spelled = (value: unknown): unknown => (value instanceof Error ? pino.stdSerializers.err(value) : value)
  return Object.fromEntries(Object.entries(fields).map(([key, value]) => [key, spelled(value)]))
}

function formatLine({ level, time, node, msg, ...fields }: LogLine, colours: boolean): string {
  const paint = (text: string, colour: InspectColor): string =>
    colours ? styleText(colour, text, { validateStream: false }) : text
  const when = time.replace('T', ' ')
  const word = paint(level.toUpperCase().padEnd(5), LEVEL_COLOURS[level] ?? 'reset')
  const facts = Object.entries(fields).map(([key, value]) => `${key}=${spell(value)}`)
  const parts = [`${when} ${word}`, node, plain(msg ?? ''), paint(facts.join(' '), 'gray')]
  const stacks = level === 'error' ? Object.values(fields).map(stackOf).join('') : ''
  return `${parts.filter((part) => part !== undefined && part !== '').join('  ')}\n${stacks}`
}

function spell(value: unknown): string {
  if (typeof value === 'string' && /^[\w.:/@+-]+$/.test(value)) return value
  const message = isSpelledError(value) ? value.message : value
  return plain(JSON.stringify(message) ?? String(message))
}

function stackOf(value: unknown): string {
  if (!isSpelledError(value)) return ''
  const lines = value.stack.split('\n').map((line) => `    ${plain(line.trim())}\n`)
  return lines.join('')
}

function isSpelledError(value: unknown): value is { message: string; stack: string } {
  return typeof value === 'object' && value !== null && 'stack' in value && 'message' in value && 'type' in value
}

/** Escapes control characters, and characters that change the direction of the text. */
function plain(text: string): string {
  return text.replace(
    /[\p{Cc}\p{Cf}\u2028\u2029]/gu,
    (c) => `\\u${(c.codePointAt(0) ?? 0).toString(16).padStart(4, '0')}`,
  )
}
