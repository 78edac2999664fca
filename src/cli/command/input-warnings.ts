/**
 * Warnings about flags and arguments that are valid, but probably do not do what the user means. They are not errors,
 * because a script may use each of them on purpose.
 */

import { patternWarning } from '../../diagnosis/prefix-patterns.ts'
import { envName, flagName } from '../../node/setting-names.ts'
import { doubtfulSplit, type Flag, listItems, variableText } from './flags.ts'
import type { Invocation } from './invocation.ts'
import { readsVariable } from './verb.ts'

/** The node itself warns about patterns in its settings. */
const PREFIX_FLAGS: readonly string[] = ['prefix', 'read', 'write']
const PREFIX_LISTS: readonly string[] = ['evictPrefixes', 'historyPrefixes']

/** What the user has written for one flag. */
interface FlagInput {
  readonly name: string
  readonly flag: Flag
  /** The flag or the variable, as the user has written it. */
  readonly label: string
  readonly texts: readonly string[]
}

export function inputWarnings(call: Invocation): readonly string[] {
  const checks = [emptyValue, repeatedFlag, splitPrefixes, patternsInFlag]
  const ofFlags = flagInputs(call).flatMap((input) => checks.flatMap((check) => check(input)))
  return [...ofFlags, ...patternInOperand(call), ...overriddenFlags(call)]
}

function flagInputs({ verb, given, env, isAtPrompt }: Invocation): readonly FlagInput[] {
  return Object.entries(verb.flags).flatMap(([name, flag]) => {
    const typed = given[flagName(name)]
    if (typed !== undefined) return { name, flag, label: `--${flagName(name)}`, texts: [typed].flat().map(String) }
    const text = variableText(name, env)
    const isUnsetByPrompt = isAtPrompt && text === ''
    if (text === undefined || isUnsetByPrompt || !readsVariable(verb, name)) return []
    return { name, flag, label: envName(name), texts: [text] }
  })
}

/** An unset variable of a script becomes an empty value. */
function emptyValue({ flag, label, texts }: FlagInput): readonly string[] {
  const isEmpty = flag.takesEmpty ? texts.includes('') : texts.at(-1) === ''
  const isVariable = !label.startsWith('--')
  const consequence = flag.ifEmpty ?? (isVariable ? flag.ifVariableEmpty : undefined)
  return isEmpty && consequence !== undefined ? [`${label} is empty, so ${consequence}`] : []
}

/** Nobody expects two numbers or choices to apply at once, so repeating those overrides an alias on purpose. */
function repeatedFlag({ flag, label, texts }: FlagInput): readonly string[] {
  const isFreeText = flag.type === 'string' && flag.choices === undefined
  if (!isFreeText || new Set(texts).size < 2) return []
  return [`${label} takes one value, so only the last one applies`]
}

function splitPrefixes({ name, flag, label, texts }: FlagInput): readonly string[] {
  if (!PREFIX_LISTS.includes(name)) return []
  return texts.flatMap((text) => doubtfulSplit(label, flag, text) ?? []).map((split) => `${label} ${split}`)
}

function patternsInFlag({ name, flag, label, texts }: FlagInput): readonly string[] {
  if (!PREFIX_FLAGS.includes(name)) return []
  const prefixes = flag.type === 'list' ? texts.flatMap((text) => listItems(label, flag, text)) : texts.slice(-1)
  return prefixes.flatMap((prefix) => patternWarning(label, prefix) ?? [])
}

function patternInOperand({ verb, operands }: Invocation): readonly string[] {
  const prefixes = operands.filter((_, at) => verb.operands[at]?.name === 'PREFIX')
  return prefixes.flatMap((prefix) => patternWarning('PREFIX', prefix) ?? [])
}

function overriddenFlags({ verb, given, args }: Invocation): readonly string[] {
  return Object.entries(verb.flags).flatMap(([name, { overriddenBy = [] }]) => {
    const winner = overriddenBy.find((other) => args[other] === true)
    if (winner === undefined || !given[flagName(name)]) return []
    return `--${flagName(name)} has no effect with --${flagName(winner)}`
  })
}
