/**
 * Another program, such as logrotate, removes a file of a running node. The node still has the data in memory, and must
 * write it again. So no checker excuses anything, and a plan must not kill the node before it can have noticed.
 */

import { logFilesOf } from '../../../src/storage/reader/integrity-report.ts'
import { FILE_LOSS_KINDS, type FileLossKind } from '../../disk/sim-disk.ts'
import { anyOf } from '../family/draw.ts'
import type { FaultAt, FaultFamily } from '../family/fault-family.ts'
import { A_NODE, A_SHARE, oneOf } from '../family/fields.ts'

export interface LostFileFault extends FaultAt<'lostFile'> {
  /** Selects a file of the log, from the oldest (0) to the newest (1). */
  readonly place: number
  readonly how: FileLossKind
}

export const lostFile: FaultFamily<LostFileFault> = {
  kind: 'lostFile',
  text: 'another program deletes, renames, replaces or truncates a file of a running node',
  off: 'a crash in the next second would lose acknowledged writes: see the scenario lost-files',
  fields: { node: A_NODE, place: A_SHARE, how: oneOf(FILE_LOSS_KINDS) },
  draw: (rng, { names }) => ({
    node: anyOf(rng, names),
    place: anyOf(rng, [0, 0.5, 1]),
    how: anyOf(rng, FILE_LOSS_KINDS),
    forMs: 0,
  }),
  words: ({ node, place, how }) => `on ${node} the file at ${place} of its log is ${how}`,
  strike({ node, place, how }, stage) {
    const { disk, isServing } = stage.node(node)
    const files = logFilesOf(disk.names())
    const file = files[Math.round(place * (files.length - 1))]
    if (file !== undefined && isServing) disk.lose(file.name, how)
    return () => undefined
  },
}
