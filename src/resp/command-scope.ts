/** Determines which keys a command may read, so that its session can wait until they are merged and indexed. */

import { KEY_BYTES_MAX } from '../core/model/key.ts'
import type { ReadScope } from '../core/protocol/step.ts'
import type { ReadTarget } from '../host/clock/disputed-reads.ts'
import type { Keyspace } from './keyspace.ts'
import type { Args } from './request-parser.ts'

/**
 * These commands read keys other than their arguments. They normally do their own waiting, which is impossible in a
 * transaction.
 */
const READS_OTHER_KEYS = /^(scan|keys|dbsize|randomkey|select)$/i

/** `queued` contains the commands that an `EXEC` would run. */
export function scopeOf(args: Args, queued: readonly Args[], keys: Keyspace): ReadScope {
  if (String(args[0]).toLowerCase() !== 'exec') return possibleKeysOf(args, keys)
  if (queued.some(([name]) => READS_OTHER_KEYS.test(String(name)))) return {}
  return queued.flatMap((command) => possibleKeysOf(command, keys))
}

export function readTargetOf(args: Args, keys: Keyspace): ReadTarget {
  return READS_OTHER_KEYS.test(String(args[0])) ? {} : possibleKeysOf(args, keys)
}

/**
 * Treats every argument as a key, because scripts and commands such as `ZUNION` have their keys at varying positions.
 */
function possibleKeysOf([, ...args]: Args, keys: Keyspace): readonly string[] {
  return args.filter(({ length }) => length <= KEY_BYTES_MAX).flatMap((arg) => keys.find(arg) ?? [])
}
