/** Reports variables that are set, and that the verb does not read. `variable-policy.ts` lists those that matter. */

import { envName, flagName } from '../../node/setting-names.ts'
import type { Env } from '../io/io.ts'
import { bareValue, isOff } from './flags.ts'
import type { Invocation } from './invocation.ts'
import { policyOf } from './variable-policy.ts'
import { readsVariable, usage, type Verb } from './verb.ts'

/** These are often set for a whole machine, so they say nothing about a flag of the same name that has no variable. */
const MACHINE_WIDE: readonly string[] = ['name', 'timeout']
const SWITCHES: readonly string[] = ['dryRun', 'missingOnly', 'agree']

/** Returns warnings. Throws `ERR_USAGE` if the command would destroy data that a variable protects. */
export function checkUnreadVariables(call: Invocation): readonly string[] {
  const { verb, args, env } = call
  const { refused = [], warned = [] } = policyOf(call)
  const typedOnly = Object.keys(verb.flags).filter(
    (name) => verb.flags[name]?.isTypedOnly && !MACHINE_WIDE.includes(name),
  )
  const warnings: string[] = []
  for (const name of new Set([...refused, ...warned, ...typedOnly])) {
    if (readsVariable(verb, name) || isTyped(call, name)) continue
    const isSwitch = SWITCHES.includes(name) || verb.flags[name]?.type === 'boolean'
    for (const [variable, value] of spellingsOf(name, env)) {
      if (value === '' || (isSwitch && isOff(value))) continue
      // A script sets this so that its puts only create keys, which cannot be meant for a verb that deletes.
      const overwrites = refused.includes('missingOnly') && args.missingOnly !== true
      const isForPut = name === 'ifVersion' && value === 'none' && !overwrites
      const isRefused = refused.includes(name) && args.dryRun !== true && !isForPut
      const problem = `${verb.name} does not read ${variable}`
      if (isRefused) throw usage(`${problem}, so nothing was changed; ${adviceFor(verb, name)}`)
      // `unknownVariables` reports other spellings.
      if (variable === envName(name)) warnings.push(`${problem}; ${adviceFor(verb, name)}`)
    }
  }
  return warnings
}

/** What the user types overrides a variable anyway. */
function isTyped({ verb, given, operands }: Invocation, name: string): boolean {
  return given[flagName(name)] !== undefined || Boolean(operands[operandIndex(verb, name)])
}

function operandIndex({ operands }: Verb, name: string): number {
  return operands.findIndex((operand) => operand.name === name.toUpperCase())
}

/** The variables for a flag with their values. HEARSAY_DRYRUN asks for a dry run as clearly as HEARSAY_DRY_RUN. */
function spellingsOf(name: string, env: Env): readonly (readonly [variable: string, value: string])[] {
  const letters = `HEARSAY${name.toUpperCase()}`
  return Object.keys(env)
    .filter((variable) => variable.replace(/[-_]/g, '').toUpperCase() === letters)
    .map((variable) => [variable, bareValue(env[variable] ?? '')])
}

function adviceFor(verb: Verb, name: string): string {
  if (name in verb.flags) return `pass --${flagName(name)} instead`
  if (name === 'missingOnly' && verb.name === 'put') return 'unset it, and pass --if-version none instead'
  if (operandIndex(verb, name) !== -1) return `pass the argument ${name.toUpperCase()} instead`
  return `it has no --${flagName(name)} either, so unset the variable if it is meant for another command`
}
