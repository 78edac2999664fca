/** Submits several writes to a node as one batch, as the Redis port does for `MULTI`. */

import type { HearsayError } from '../../src/core/errors.ts'
import { type Change, changeSize } from '../../src/core/model/write-request.ts'
import type { Host } from '../../src/host/host.ts'

/** Throws if the node refuses the batch. Otherwise `done` is called once, with the first error of a command. */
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
  const changes = commands.flat()
  const batch = host.admitBatch({
    keys: () => changes.map(({ key }) => key),
    growth: changes.reduce((bytes, change) => bytes + changeSize(change), 0),
    writesValues: changes.some(({ kind }) => kind !== 'delete'),
  })
  batch.run(() => {
    for (const command of commands) host.write(command, answered, batch.nextPart())
  })
}
