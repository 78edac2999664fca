/**
 * A codec that checks values with a schema. A schema converts inputs to outputs, and a typed program both reads and
 * writes outputs. So a write is accepted only if reading its bytes gives the same output again.
 */

import { invalidArgument } from '../../core/errors.ts'
import { type Codec, json, strictCodec } from './codec.ts'
import { kindOf } from './kinds.ts'
import { differenceOf, lostPromiseIn, withDatesAsText, withFieldsOf } from './value-shapes.ts'

/** The part of [Standard Schema](https://standardschema.dev) that `withSchema` needs. `V` is the type of its output. */
export interface StandardSchema<V = unknown> {
  readonly '~standard': {
    /** Returns the output for a valid value, and otherwise its issues. */
    readonly validate: (value: unknown) => SchemaResult<V> | Promise<SchemaResult<V>>
    readonly types?: { readonly output: V } | undefined
  }
}

type SchemaResult<V> = { readonly value: V; readonly issues?: undefined } | { readonly issues: readonly SchemaIssue[] }

interface SchemaIssue {
  readonly message: string
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined
}

/** Zod can also convert an output back to an input, for which the standard has no call. */
interface Reversible {
  safeEncode?(output: unknown): Reversed
}

type Reversed =
  | { readonly success: true; readonly data: unknown }
  | { readonly success: false; readonly error: { readonly issues: readonly SchemaIssue[] } }

type RoundTrip<V> = { readonly stored: Uint8Array; readonly read: V }

/** Zod also returns a promise when a function in the schema throws. */
const NOT_SYNCHRONOUS = 'the schema is asynchronous or has thrown an error, and withSchema needs a synchronous result'
const NOT_AWAITED = 'it is a promise; await it first'
const NOT_READ_BACK =
  'it would be read back as another value, because the codec cannot hold it or the schema converts its own output again'

/**
 * Returns a codec that checks each written and each read value with a schema of Zod, Valibot, ArkType or any other
 * library that follows Standard Schema: `kv.sub('users/', withSchema(User))`. Values have the type of the schema's
 * output, and are stored with `codec`, by default `json`.
 *
 * A write fails with `ERR_INVALID_VALUE` if the value is invalid or could not be read back, or if the schema is
 * asynchronous. An invalid stored value is undecodable. The message has the path and the reason of each issue, and
 * `cause.issues` has the issues themselves. Throws `ERR_INVALID_ARGUMENT` if an argument has the wrong type.
 */
export function withSchema<V>(schema: StandardSchema<V>, codec: Codec<unknown> = json): Codec<V> {
  if (typeof schema?.['~standard']?.validate !== 'function')
    throw invalidArgument('withSchema needs a schema that follows Standard Schema, such as one of Zod')
  return strictCodec(new SchemaCodec(schema, strictCodec(codec)))
}

class SchemaCodec<V> implements Codec<V> {
  readonly name: string
  readonly #schema: StandardSchema<V> & Reversible
  readonly #codec: Codec<unknown>

  constructor(schema: StandardSchema<V>, codec: Codec<unknown>) {
    // `MapValue` recognizes `msgpack` by this name.
    this.name = `${codec.name} with a schema`
    this.#schema = schema
    this.#codec = codec
  }

  encode(value: V): Uint8Array {
    if (kindOf(value) === 'Promise') throw errorOf([{ message: NOT_AWAITED }])
    const reversed = this.#reverse(value)
    const { input, output } = this.#parse(reversed?.success ? reversed.data : value)
    // A schema without required fields may take a promise for an empty object.
    const promise = lostPromiseIn(value, output)
    if (promise !== undefined) throw errorOf([{ path: promise, message: NOT_AWAITED }])
    const reversedOutput = this.#reverse(output)
    const form = reversedOutput?.success ? reversedOutput.data : output
    // An invalid output must not pass for an input of the same type, as 500 euros would for 500 cents.
    if (reversed?.success === false && differenceOf(form, output, 'within types')) throw errorOf(reversed.error.issues)
    // Prefer the output, in which defaults are fixed and stripped keys are gone.
    const { stored, read } =
      this.#tryStore(form) ?? this.#tryStore(withDatesAsText(output)) ?? this.#storeInput(input, output)
    const path = differenceOf(output, read)
    if (path !== undefined) throw errorOf([{ path, message: NOT_READ_BACK }])
    return stored
  }

  decode(stored: Uint8Array): V {
    const result = this.#validate(this.#codec.decode(stored))
    if (result.issues) throw errorOf(result.issues)
    return result.value
  }

  /** A schema that turns text into dates rejects a date, although that is what a typed program writes. */
  #parse(given: unknown): { readonly input: unknown; readonly output: V } {
    const direct = this.#validate(given)
    if (!direct.issues) return { input: given, output: direct.value }
    const input = withDatesAsText(given)
    const converted = this.#validate(input)
    if (converted.issues) {
      // An issue that only one form has is about the dates, and would distract from the mistake.
      const places = new Set(Array.from(converted.issues, placeOf))
      const common = Array.from(direct.issues).filter((issue) => places.has(placeOf(issue)))
      throw errorOf(common.length > 0 ? common : converted.issues)
    }
    // A date is still a mistake where the output has text.
    const mistakes = Array.from(direct.issues).filter(
      (issue) => kindAt(given, issue) !== kindAt(converted.value, issue),
    )
    if (mistakes.length > 0) throw errorOf(mistakes)
    return { input, output: converted.value }
  }

  /**
   * The input is the only form left if the schema converts in one direction, as from text to its length. It lacks the
   * defaults, and a round trip within one millisecond does not reveal that a default is the current time.
   */
  #storeInput(input: unknown, output: V): RoundTrip<V> {
    // If the schema accepts its output, the codec is at fault, and this reports why.
    if (!this.#validate(output).issues) return this.#store(output)
    const completed = this.#tryStore(withFieldsOf(output, input))
    return completed && !differenceOf(output, completed.read) ? completed : this.#store(input)
  }

  #store(form: unknown): RoundTrip<V> {
    const stored = this.#codec.encode(form)
    const result = this.#validate(this.#codec.decode(stored))
    if (result.issues) throw errorOf(result.issues, `as ${this.#codec.name} stores it, it could not be read back: `)
    return { stored, read: result.value }
  }

  #tryStore(form: unknown): RoundTrip<V> | undefined {
    try {
      return this.#store(form)
    } catch {
      // The caller tries another form, and reports the error of the last one.
      return undefined
    }
  }

  #reverse(output: unknown): Reversed | undefined {
    try {
      return this.#schema.safeEncode?.(output)
    } catch {
      // Zod throws for a schema that has only one direction.
      return undefined
    }
  }

  #validate(value: unknown): SchemaResult<V> {
    const result = this.#schema['~standard'].validate(value)
    if (!('then' in result)) return result
    // The caller gets an error anyway, and an unhandled rejection would end the process.
    result.then(undefined, () => {})
    return { issues: [{ message: NOT_SYNCHRONOUS }] }
  }
}

function pathOf({ path = [] }: SchemaIssue): PropertyKey[] {
  return Array.from(path, (step) => (typeof step === 'object' ? step.key : step))
}

function placeOf(issue: SchemaIssue): string {
  return pathOf(issue).map(String).join('.')
}

function kindAt(value: unknown, issue: SchemaIssue): string {
  return kindOf(pathOf(issue).reduce((outer, key) => Object(outer)[key], value))
}

function errorOf(issues: readonly SchemaIssue[], preface = ''): Error {
  const reasons = Array.from(issues, (issue) => {
    const place = placeOf(issue)
    return place === '' ? issue.message : `${place}: ${issue.message}`
  })
  return Object.assign(new Error(preface + reasons.join('; ')), { issues })
}
