/**
 * Applies `ifVersion` to calls whose types do not declare it: batches, and writes of single elements. Programs pass it
 * all the same. Such a call succeeds while the condition holds, and otherwise fails with `ERR_VERSION_CHANGED`.
 */

import { HearsayError } from '../../core/errors.ts'
import type { Version } from '../../core/model/entry.ts'
import { type Change, meetsCondition } from '../../core/model/write-request.ts'
import { GET_MANY_MAX } from '../../wire/encoding/limits.ts'
import type { CallOptions } from '../calls/call-options.ts'
import { warnOnce } from '../calls/warnings.ts'
import type { ByteStore } from './byte-store.ts'
import { toCondition } from './consistency-options.ts'
import type { PlannedChanges } from './ordered-writes.ts'
import type { DeleteOptions } from './store.ts'

type Changes = readonly Change[]

/** Adds the `ifVersion` of a call to its changes. Throws `ERR_INVALID_ARGUMENT` for an invalid one. */
export function withCondition(changes: Changes, options: DeleteOptions | undefined, bytes: ByteStore): PlannedChanges {
  const ifVersion = toCondition(options?.ifVersion)
  if (options === undefined || ifVersion === undefined) return changes
  const { signal, timeout } = options
  const guard = (isGuarded: (change: Change) => boolean): Changes =>
    changes.map((change) => (change.ifVersion === undefined && isGuarded(change) ? { ...change, ifVersion } : change))
  const [first] = changes
  const keys = [...new Set(changes.map(({ key }) => key))]
  // The element of a counter is empty, and stands for the whole key.
  const isOfElement = first !== undefined && 'element' in first && first.element !== ''
  if (ifVersion === null && isOfElement)
    return () => checkElementAbsent(first, bytes, { signal, timeout }).then(() => changes)
  if (keys.length === 1) return guard(() => true)
  if (ifVersion === null) {
    // A move deletes a key that exists, and puts one that must not.
    const hasPut = changes.some(({ kind }) => kind === 'put')
    return guard(({ kind }) => kind === 'put' || !hasPut)
  }
  warnOnce('ifVersion of a batch guards only the key with that version: give each operation its own')
  return () =>
    keyWithVersion(keys, ifVersion, bytes, { signal, timeout }).then((found) => guard(({ key }) => key === found))
}

/** A version belongs to one key. The node checks that key again with the write. */
async function keyWithVersion(
  keys: readonly string[],
  ifVersion: Version,
  bytes: ByteStore,
  options: CallOptions,
): Promise<string> {
  for (let start = 0; start < keys.length; start += GET_MANY_MAX) {
    const part = keys.slice(start, start + GET_MANY_MAX)
    const readings = await bytes.readMany(part, false, options)
    const found = part.find((_, index) => meetsCondition({ ifVersion }, readings[index]?.entry))
    if (found !== undefined) return found
  }
  throw new HearsayError('ERR_VERSION_CHANGED', 'no key of the batch has the expected version')
}

/** A node can check only whether the whole value is absent. */
async function checkElementAbsent(
  { key, element }: { readonly key: string; readonly element: string },
  bytes: ByteStore,
  options: CallOptions,
): Promise<void> {
  warnOnce(
    'ifVersion: null is not atomic between clients for a field or member: to claim a name, put a key of its own with agree',
  )
  const { elements } = await bytes.parts(key, { element, limit: 1 }, options)
  if (elements.size > 0) throw new HearsayError('ERR_VERSION_CHANGED', `${key} has this field or member already`)
}
