/**
 * Which variables a user could expect each verb to obey, although it does not read them. A verb refuses a variable if
 * it would otherwise destroy data that the variable protects. It only warns if the variable may be meant for another
 * command of the same script. Variables that are not listed are harmless, such as HEARSAY_TTL for `del`.
 */

import { variableText } from './flags.ts'
import type { Invocation } from './invocation.ts'

/** Variables are listed by the names of their flags. A name has no effect if the verb reads it, or the user types it. */
export interface VariablePolicy {
  readonly refused?: readonly string[]
  readonly warned?: readonly string[]
}

const BOUNDS = ['gt', 'gte', 'lt', 'lte']
const REVISION_FILTERS = ['since', 'until', 'by']
const DURABILITY = ['ack', 'agree']

const HARMLESS: VariablePolicy = {}
const NO_DRY_RUN: VariablePolicy = { warned: ['dryRun'] }
const IRREVERSIBLE: VariablePolicy = { refused: ['dryRun'] }
const ADDS: VariablePolicy = { warned: ['dryRun', 'ifVersion', 'missingOnly', 'prefix', 'ttl', ...DURABILITY] }
const REMOVES: VariablePolicy = { refused: ['dryRun', 'ifVersion'], warned: ['prefix', ...DURABILITY] }
const OVERWRITES = { refused: ['dryRun', 'ifVersion', 'missingOnly'], warned: ['prefix', 'ttl', ...DURABILITY] }
const LISTS = { warned: ['prefix', 'limit', ...BOUNDS] }
const COPIES = { warned: ['dryRun', ...LISTS.warned] }

export const VARIABLE_POLICIES: Readonly<Record<string, VariablePolicy | ((call: Invocation) => VariablePolicy)>> = {
  demo: ({ args }) => (args.fresh ? IRREVERSIBLE : HARMLESS),
  local: ({ operands }) => (operands[0] === 'run' ? { warned: ['nodes', 'dir'] } : NO_DRY_RUN),
  sim: HARMLESS,
  get: { warned: ['prefix'] },
  put: OVERWRITES,
  del: (call) => (call.args.prefix === undefined ? REMOVES : changesPrefix(call, ['until', 'by'])),
  touch: REMOVES,
  ls: LISTS,
  watch: LISTS,
  add: ADDS,
  field: OVERWRITES,
  insert: ADDS,
  score: OVERWRITES,
  drop: REMOVES,
  conflicts: LISTS,
  history: (call) => (call.args.erase ? changesPrefix(call, ['prefix', ...REVISION_FILTERS]) : LISTS),
  revert: (call) => changesPrefix(call, ['prefix', 'missingOnly', ...REVISION_FILTERS]),
  serve: ({ args }) => {
    const isOpen = args.secret === undefined && args.secretFile === undefined
    return { warned: ['dryRun', 'ttl', ...DURABILITY, ...(isOpen ? ['token'] : [])] }
  },
  leave: IRREVERSIBLE,
  forget: IRREVERSIBLE,
  voters: ({ args, operands }) => {
    if (args.again) return IRREVERSIBLE
    return operands.length > 0 ? NO_DRY_RUN : HARMLESS
  },
  status: HARMLESS,
  members: HARMLESS,
  doctor: HARMLESS,
  events: { warned: ['until'] },
  memory: LISTS,
  bench: { warned: ['dryRun', 'agree', 'prefix'] },
  diff: LISTS,
  sync: { warned: ['dryRun', 'prefix'] },
  log: ({ operands }) => (operands[0] === 'repair' ? IRREVERSIBLE : HARMLESS),
  clock: IRREVERSIBLE,
  import: { ...OVERWRITES, warned: [...OVERWRITES.warned, ...LISTS.warned] },
  export: ({ args }) => (args.out === undefined ? LISTS : { ...COPIES, ...IRREVERSIBLE }),
  backup: ({ args }) => (args.force ? { ...COPIES, ...IRREVERSIBLE } : COPIES),
  restore: COPIES,
  secret: HARMLESS,
  token: { warned: ['prefix'] },
  revoke: IRREVERSIBLE,
  repl: HARMLESS,
  elect: NO_DRY_RUN,
  'lease-states': (call) => (call.operands[0] === undefined ? LISTS : changesPrefix(call, [])),
  completion: HARMLESS,
}

/** The additional verbs of a prompt have no policy. */
export function policyOf(call: Invocation): VariablePolicy {
  const policy = VARIABLE_POLICIES[call.verb.name] ?? HARMLESS
  return typeof policy === 'function' ? policy(call) : policy
}

/** A bound within the prefix excludes some of its keys. Any other bound is probably meant for `ls` or `export`. */
function changesPrefix({ args, operands, env }: Invocation, filters: readonly string[]): VariablePolicy {
  const prefix = String(args.prefix ?? operands[0] ?? '')
  const boundsWithin = BOUNDS.filter((bound) => variableText(bound, env)?.startsWith(prefix))
  return {
    refused: ['dryRun', 'ifVersion', ...filters, ...boundsWithin],
    warned: ['key', 'since', ...LISTS.warned, ...DURABILITY],
  }
}
