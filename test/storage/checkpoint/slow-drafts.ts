/** A disk on which a checkpoint takes longer than a sync of the log, as it does for a store of a real size. */

import type { Disk, Timers } from '../../../src/core/ports.ts'
import { CHECKPOINT_DRAFT } from '../../../src/storage/format/segment.ts'

const DELAY_MS = 20

export function withSlowDrafts(disk: Disk, timers: Pick<Timers, 'after'>): Disk {
  const open = disk.open.bind(disk)
  disk.open = (name, create, done) =>
    open(name, create, (error, file) => {
      if (file !== undefined && name === CHECKPOINT_DRAFT) {
        const write = file.write.bind(file)
        file.write = (...what) => void timers.after(DELAY_MS, () => write(...what))
      }
      done(error, file)
    })
  return disk
}
