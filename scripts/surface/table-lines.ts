/** Describes the parts of the public surface that hearsay defines in tables. Help texts are left out. */

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Flag } from '../../src/cli/command/flags.ts'
import { SYNONYMS } from '../../src/cli/command/synonyms.ts'
import { operandWords, type Verb } from '../../src/cli/command/verb.ts'
import { EXIT, EXIT_BY_SIGNAL, EXIT_OF_ERROR } from '../../src/cli/io/exit-codes.ts'
import { TIMEOUT_MS_DEFAULT } from '../../src/client/calls/call-options.ts'
import { DISCOVER_DEFAULT, FAIL_FAST_DEFAULT, QUEUE_MAX_DEFAULT } from '../../src/client/client.ts'
import { ERROR_CODES, HearsayError } from '../../src/core/errors.ts'
import { errorAnswer } from '../../src/http/http-error.ts'
import { NODE_SETTINGS } from '../../src/node/node-options.ts'
import { envName, flagName } from '../../src/node/setting-names.ts'
import { KNOWN_SCRIPTS } from '../../src/resp/commands/scripts.ts'
import { COMMANDS } from '../../src/resp/commands/table.ts'
import { conditionsOf, type Manifest } from './package-entries.ts'
import type { PublicExport } from './public-types.ts'

export function packageLines({ engines, bin, exports, peerDependencies }: Manifest): readonly string[] {
  const entries = Object.entries(exports).flatMap(([path, target]) =>
    conditionsOf(target).map((conditions) => `entry ${path} ${conditions}`.trim()),
  )
  return [
    ...Object.keys(bin).map((name) => `command ${name}`),
    ...Object.entries(engines).map(([name, range]) => `engine ${name} ${range}`),
    ...entries,
    ...Object.entries(peerDependencies).map(([name, range]) => `peer ${name} ${range}`),
  ]
}

export function exportLines(exports: readonly PublicExport[]): readonly string[] {
  return exports.map(({ entry, name, declaredAs, kind }) => {
    const module = entry.platform === 'browser' ? `${entry.specifier} (browser)` : entry.specifier
    return line(`${module} ${name}`, [kind, declaredAs !== name && `declared as ${declaredAs}`])
  })
}

export function optionLines(): readonly string[] {
  const ofNode = Object.entries(NODE_SETTINGS).map(([name, setting]) => line(`createNode ${name}`, traitsOf(setting)))
  const defaults = {
    discover: DISCOVER_DEFAULT,
    failFast: FAIL_FAST_DEFAULT,
    queueMax: QUEUE_MAX_DEFAULT,
    timeout: TIMEOUT_MS_DEFAULT,
  }
  const ofClient = Object.entries(defaults).map(([name, value]) => line(`connect ${name}`, [defaultText(value)]))
  return [...ofNode, ...ofClient]
}

export function verbLines(verb: Verb): readonly string[] {
  const { name, operands, flags, exitCodes = {} } = verb
  const usage = line(name, [
    `operands ${operandWords(verb) || 'none'}`,
    verb.isShellOnly === true && 'not at the prompt',
    name in SYNONYMS && `synonyms ${SYNONYMS[name]?.join('|')}`,
  ])
  const choices = operands.flatMap((operand) =>
    (operand.choices ?? []).map((word) => `${name} ${operand.name}: may be ${word}`),
  )
  const typedFlags = Object.entries(flags).filter(([, flag]) => flag.isSecret !== true)
  return [
    usage,
    ...choices,
    ...typedFlags.map(([key, flag]) => line(`${name} --${flagName(key)}`, traitsOf(flag))),
    ...Object.entries(exitCodes).map(([error, code]) => `${name} after ${error}: exit code ${code}`),
  ]
}

/** Variables without a flag have no table, so this searches the bundled command in `root` for their names. */
export function variableLines(root: string, verbs: readonly Verb[]): readonly string[] {
  const readers = new Map<string, string[]>()
  for (const verb of verbs.filter(({ ignoresEnvironment }) => ignoresEnvironment !== true)) {
    const flags = Object.entries(verb.flags).filter(([, flag]) => flag.isTypedOnly !== true)
    for (const name of flags.map(([key]) => envName(key))) readers.set(name, [...(readers.get(name) ?? []), verb.name])
  }
  const ofFlags = [...readers].map(([name, verbNames]) => `${name}: ${verbNames.sort().join(' ')}`)
  const others = variablesInCommand(root).filter((name) => !readers.has(name))
  return [...ofFlags, ...others.map((name) => `${name}: belongs to no flag`)]
}

function variablesInCommand(root: string): readonly string[] {
  const folder = join(root, 'dist/src/program')
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((file) => file.endsWith('.js'))
  return files.flatMap((file) => readFileSync(join(folder, file), 'utf8').match(/\bHEARSAY_[A-Z][A-Z_]*/g) ?? [])
}

export function errorLines(): readonly string[] {
  const errors = ERROR_CODES.map((code) => {
    const error = new HearsayError(code, '')
    const status = errorAnswer(error).status
    return line(code, [`exit code ${EXIT_OF_ERROR[code]}`, `HTTP ${status}`, error.retryable && 'retryable'])
  })
  const exits = Object.entries({ ...EXIT, ...EXIT_BY_SIGNAL }).map(([name, code]) => `exit ${name}: ${code}`)
  return [...errors, ...exits]
}

export function redisLines(): readonly string[] {
  const commands = [...COMMANDS].map(([name, { refusal, arity, flags, keys, needs, isOpen }]) => {
    if (refusal !== undefined) return `${name.toUpperCase()}: refused with ${refusal.split(' ')[0]}`
    return line(name.toUpperCase(), [
      `arity ${arity}`,
      keys !== undefined && `keys ${keys.join(' ')}`,
      flags !== undefined && `flags ${flags.join(' ')}`,
      needs !== undefined && `needs ${needs}`,
      isOpen === true && 'allowed before AUTH',
    ])
  })
  return [...commands, ...Object.keys(KNOWN_SCRIPTS).map((sha1) => `script ${sha1}`)]
}

/** A property of a described thing, or `false` if it does not apply. */
type Trait = string | false

function traitsOf(flag: Flag): readonly Trait[] {
  // A flag that must know whether the user has given it has its default only in the help text.
  const [, describedDefault] = /\(default: (\d+)\)$/.exec(flag.describe) ?? []
  return [
    flag.choices?.join('|') ?? flag.type,
    flag.isSpan === true && 'duration',
    flag.isSize === true && 'size',
    flag.least !== undefined && `min ${flag.least}`,
    flag.most !== undefined && `max ${flag.most}`,
    flag.default !== undefined && defaultText(flag.default),
    describedDefault !== undefined && `default ${describedDefault}`,
  ]
}

function defaultText(value: unknown): string {
  return `default ${JSON.stringify(value)}`
}

function line(subject: string, traits: readonly Trait[]): string {
  return `${subject}: ${traits.filter((trait) => trait !== false).join(', ')}`
}
