/** What Redis commands may read, so that a session can wait until that is cheap. */

import { KEY_BYTES_MAX } from '../core/model/key.ts'
import type { ReadScope } from '../core/protocol/step.ts'
import type { Keyspace } from './keyspace.ts'
import type { Args } from './request-parser.ts'

/** These commands read keys that their arguments do not name. On their own they wait, but in a transaction they cannot. */
const READS_OTHER_KEYS = /^(scan|keys|dbsize|randomkey|select)$/i

/** `queued`: the commands that an `EXEC` would run. */
export function scopeOf(args: Args, queued: readonly Args[], keys: Keyspace): ReadScope {
  if (String(args[0]).toLowerCase() !== 'exec') return possibleKeysOf(args, keys)
  if (queued.some(([name]) => READS_OTHER_KEYS.test(String(name)))) return 'range'
  return queued.flatMap((command) => possibleKeysOf(command, keys))
}

/** Scripts and commands such as `ZUNION` have their keys at varying positions, so every argument counts. */
function possibleKeysOf([, ...args]: Args, keys: Keyspace): readonly string[] {
  return args.filter(({ length }) => length <= KEY_BYTES_MAX).flatMap((arg) => keys.find(arg) ?? [])
}
