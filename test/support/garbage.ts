/** Lets a test find out whether anything still refers to an object. */

import { setImmediate } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

/** V8 itself can refer to an object for a moment, such as while it optimizes a function in the background. */
const COLLECTIONS_MAX = 5

/** The number of these objects that survive several full garbage collections. */
export async function survivorsOf(objects: readonly WeakRef<object>[]): Promise<number> {
  let survivors = objects.length
  setFlagsFromString('--expose-gc')
  for (let collections = 0; collections < COLLECTIONS_MAX && survivors > 0; collections++) {
    // A weak reference keeps its object until the end of the turn in which it was made or read.
    await setImmediate()
    runInNewContext('gc')()
    survivors = objects.filter((object) => object.deref() !== undefined).length
  }
  return survivors
}
