/** Submits several writes to a node as one batch, as the Redis port does for `MULTI`. */

import type { HearsayError } from '../../src/core/errors.ts'
import type { Change } from '../../src/core/model/write-request.ts'
import type { Host } from '../../src/host/host.ts'

/** `done` is called once, with the first error if the node has refused a command. */
export function writeTransaction(
  host: Host,
  commands: readonly (readonly Change[])[],
  done: (error: HearsayError | undefined) => void,
): void {
  let waiting = commands.length
  let failure: HearsayError | undefined
  const answered = (error: HearsayError | undefined): void => {
    failure ??= error
    waiting--
    if (waiting === 0) done(failure)
  }
  host.reads.asOneBatch(() => {
    for (const [at, changes] of commands.entries())
      host.write(changes, answered, { isAdmitted: true, isLaterPart: at > 0 })
  })
}
