/**
 * The form in which a call declares what it does with each option, and the check that applies it. An option is used,
 * harmless, warned about or refused.
 *
 * Programs pass one object to several calls, so an option that cannot mislead is harmless. Released programs must keep
 * working, so an option that a call has ignored is refused only if ignoring it destroys what the caller has excluded.
 */

import { invalidArgument } from '../../core/errors.ts'
import { type CallOptions, checkCallOptions } from './call-options.ts'
import { withMs } from './durations.ts'
import { warnOnce } from './warnings.ts'

/** Whether this value is harmless after all. `key` is the key or prefix of the call, if it has one. */
type Exception = (value: unknown, key: string | undefined, options?: object) => boolean

export interface Objection {
  readonly kind: 'warn' | 'refuse'
  /** What to write instead. */
  readonly advice: string | undefined
  readonly unless: Exception | undefined
}

export type Rule = 'used' | 'harmless' | Objection

/** The rules for input that is not an option of the row. */
export interface Fallbacks {
  readonly otherName: Rule
  /** A number, a string, a function or `null` in place of the options. */
  readonly nonObject: Rule
  /** A `Date`, a `RegExp`, a promise or the like in place of the options. */
  readonly foreignObject: Rule
}

/** A row does not compile unless it uses every option that the type `O` declares. */
export type Row<O = object> = Fallbacks & Readonly<Record<string, Rule>> & { readonly [K in NamesOf<O>]: 'used' }

type NamesOf<O> = O extends object ? keyof O : never
type Method = (...args: never[]) => unknown
type CallsOf<Api> = { [K in keyof Api]-?: NonNullable<Api[K]> extends Method ? K : never }[keyof Api] & string
type OptionsOf<Call> = Call extends (...args: infer Args) => unknown
  ? Required<Args> extends readonly [...unknown[], infer Last]
    ? Last
    : never
  : never

export interface CallRules extends Fallbacks {
  /** The name of the call in messages. */
  readonly call: string
  readonly options: ReadonlyMap<string, Rule>
}

/** The rules of all methods of `Api`, except those in `Plain`, which have no place for options. */
export type CallTable<Api, Plain extends PropertyKey = never> = {
  readonly [K in Exclude<CallsOf<Api>, Plain>]: CallRules
}

export function warns(advice?: string, unless?: Exception): Objection {
  return { kind: 'warn', advice, unless }
}

export function refuses(advice?: string, unless?: Exception): Objection {
  return { kind: 'refuse', advice, unless }
}

/** For new calls, and for those that have always refused unknown options. */
export const STRICT: Fallbacks = { otherName: refuses(), nonObject: refuses(), foreignObject: warns() }
/** For released calls that accept anything. */
export const LENIENT: Fallbacks = {
  otherName: warns(),
  nonObject: warns(undefined, (value) => value === null),
  foreignObject: warns(),
}

export function uses<const Name extends string>(...names: readonly Name[]): Record<Name, 'used'> {
  return ruleFor(names, 'used')
}

export function ruleFor<const Name extends string, const R extends Rule>(
  names: readonly Name[],
  rule: R,
): Record<Name, R> {
  return Object.fromEntries(names.map((name) => [name, rule])) as Record<Name, R>
}

export function callRules<O>(call: string, row: Row<O>): CallRules {
  const { otherName, nonObject, foreignObject, ...options }: Row = row
  return { call, otherName, nonObject, foreignObject, options: new Map(Object.entries(options)) }
}

/** A new method of `Api` does not compile until it has a row, or is listed in `Plain`. */
export function callTable<Api, Plain extends PropertyKey = never>(
  namePrefix: string,
  rows: { readonly [K in Exclude<CallsOf<Api>, Plain>]: Row<OptionsOf<Api[K]>> },
): CallTable<Api, Plain> {
  const entries = Object.entries<Row>(rows).map(([name, row]) => [name, callRules<object>(namePrefix + name, row)])
  return Object.fromEntries(entries)
}

/** `checkOptions`, and `checkCallOptions` for the values of `signal` and `timeout`. Returns `withMs` of the options. */
export function checkCall<O extends CallOptions | undefined>(rules: CallRules, given: O, key?: string): O {
  if (given === undefined) return given
  checkOptions(rules, given, key)
  const options = withMs(given)
  checkCallOptions(options)
  return options
}

/** Warns, or throws `ERR_INVALID_ARGUMENT`. An option with the value `undefined` counts as absent, except a condition. */
export function checkOptions(rules: CallRules, options: unknown, key?: string): void {
  if (options === undefined) return
  if (typeof options !== 'object' || options === null) {
    checkSubstitute(rules, rules.nonObject, options)
    return
  }
  let isEmpty = true
  for (const name in options) {
    const listed = rules.options.get(name)
    if (listed === undefined && !Object.hasOwn(options, name)) continue
    isEmpty = false
    const rule = listed ?? rules.otherName
    if (typeof rule !== 'string') objectTo(rules, rule, name, options, key)
    else if (name === 'ifVersion' && rule === 'used') checkConditionIsSet(rules, options)
  }
  if (isEmpty && tagOf(options) !== 'Object') checkSubstitute(rules, rules.foreignObject, options)
}

/** Without its condition, a write with `ifVersion: entry?.version` would replace a key that was created meanwhile. */
function checkConditionIsSet({ call }: CallRules, { ifVersion }: { readonly ifVersion?: unknown }): void {
  if (ifVersion !== undefined) return
  const advice = 'write `entry?.version ?? null` for a key that may be missing, or omit the option for no condition'
  throw invalidArgument(`the ifVersion of ${call} is undefined: ${advice}`)
}

function objectTo(rules: CallRules, rule: Objection, name: string, options: object, key: string | undefined): void {
  const value: unknown = options[name as keyof object]
  if (value === undefined || rule.unless?.(value, key, options)) return
  const advice = rule.advice ?? listOptions(rules)
  if (rule.kind === 'refuse') throw invalidArgument(`there is no option ${name} of ${rules.call}: ${advice}`)
  warnOnce(`${rules.call} ignores the option ${name}: ${advice}`)
}

function checkSubstitute(rules: CallRules, rule: Rule, value: unknown): void {
  if (typeof rule === 'string' || rule.unless?.(value, undefined)) return
  const advice = rule.advice ?? listOptions(rules)
  if (rule.kind === 'refuse')
    throw invalidArgument(`options must be an object, but ${rules.call} got the type ${tagOf(value)}: ${advice}`)
  warnOnce(`${rules.call} ignores an argument of the type ${tagOf(value)}: ${advice}`)
}

function listOptions({ options }: CallRules): string {
  const used = [...options.keys()].filter((name) => options.get(name) === 'used')
  return used.length === 0 ? 'it takes no options' : `it takes { ${used.join(', ')} }`
}

function tagOf(value: unknown): string {
  return Object.prototype.toString.call(value).slice('[object '.length, -1)
}
