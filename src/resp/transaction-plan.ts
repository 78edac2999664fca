/**
 * Predicts what the commands of a transaction will write, before the first one runs. Nothing is rolled back, so a node
 * that would refuse some of the writes must refuse all. Otherwise it might delete a value and fail to replace it.
 */

import type { Feature } from '../core/protocol/features.ts'
import type { BatchPlan } from '../host/host-api.ts'
import { DATABASES } from './databases.ts'
import type { Keyspace } from './keyspace.ts'
import type { Args } from './request-parser.ts'

/** The parts of a queued command that the prediction needs. */
interface Command {
  readonly name: string
  readonly args: Args
  readonly definition: {
    readonly flags?: readonly string[]
    readonly keys?: readonly [first: number, last: number, step: number]
  }
}

/** The approximate memory overhead in the store for each argument of a write. */
const ARGUMENT_BYTES = 40
const CHANGES_EXPIRY = /^(p?expire(at)?|persist|getex)$/
/** Among the commands that add data, those for counters, hashes, sets and sorted sets, and the scripts. */
const WRITES_MERGED_VALUE = /^(incr|decr|h|z|sadd|smove|eval)|store$/

export function planOf(commands: readonly Command[]): BatchPlan {
  const growing = commands.filter(({ definition }) => definition.flags?.includes('denyoom'))
  const touches = commands.some(({ name }) => CHANGES_EXPIRY.test(name))
  const features: Feature[] = []
  if (growing.some(({ name }) => WRITES_MERGED_VALUE.test(name))) features.push('values')
  if (touches) features.push('touch')
  return { growthBytes: growthBytesOf(growing), writesValues: growing.length > 0 || touches, features }
}

function growthBytesOf(commands: readonly Command[]): number {
  let bytes = 0
  for (const { args } of commands) for (const arg of args.slice(1)) bytes += ARGUMENT_BYTES + arg.length
  return bytes
}

/** The keys of the store that the commands may write. `initial` is the database in which the transaction begins. */
export function writtenKeysOf(commands: readonly Command[], initial: Keyspace): readonly string[] {
  let selected = initial
  return commands.flatMap((command) => {
    const { name, args, definition } = command
    if (name === 'select') selected = databaseNamed(args[1], selected)
    if (!definition.flags?.includes('write')) return []
    const target = name === 'copy' ? targetOfCopy(args, selected) : selected
    return writtenArgsOf(command).flatMap((arg) => target.find(arg) ?? [])
  })
}

function writtenArgsOf(command: Command): Args {
  const { name, args } = command
  if (name === 'copy') return args.slice(2, 3)
  if (name.endsWith('store')) return args.slice(1, 2)
  if (name.startsWith('eval')) return args.slice(3, 3 + Number(String(args[2])))
  return keyArgsOf(command)
}

export function keyArgsOf({ definition, args }: Command): Args {
  if (definition.keys === undefined) return []
  const [first, last, step] = definition.keys
  return args.slice(first, last < 0 ? undefined : last + 1).filter((_, index) => index % step === 0)
}

function targetOfCopy(args: Args, selected: Keyspace): Keyspace {
  const options = args.slice(3)
  const index = options.findLastIndex((option) => String(option).toLowerCase() === 'db')
  return index < 0 ? selected : databaseNamed(options[index + 1], selected)
}

/** A command with an invalid index fails, and leaves the selection unchanged. */
function databaseNamed(arg: Buffer | undefined, selected: Keyspace): Keyspace {
  const text = String(arg)
  const isValid = /^(0|[1-9]\d*)$/.test(text) && Number(text) < DATABASES
  return isValid ? selected.in(Number(text)) : selected
}
