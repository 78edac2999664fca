/** Lets a test find out whether anything still refers to an object. */

import { setImmediate } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

/** The number of these objects that survive a full garbage collection. */
export async function survivorsOf(objects: readonly WeakRef<object>[]): Promise<number> {
  // A weak reference keeps its object until the end of the turn in which it was made.
  await setImmediate()
  setFlagsFromString('--expose-gc')
  runInNewContext('gc')()
  return objects.filter((object) => object.deref() !== undefined).length
}
