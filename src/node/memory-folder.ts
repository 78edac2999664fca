/** Warns about a data folder whose files count towards the memory of the container, which the default limit ignores. */

import { statfs } from 'node:fs/promises'
import { totalmem } from 'node:os'
import type { Logger } from '../core/ports.ts'
import { usageOf } from '../platform/file-system.ts'

export async function warnIfInMemory(
  dataDir: string,
  availableBytes: number,
  logger: Pick<Logger, 'warn'>,
): Promise<void> {
  if (availableBytes >= totalmem()) return
  // A sandbox may forbid the call, and a warning is no reason to fail.
  const fileSystem = await statfs(dataDir).catch(() => undefined)
  if (fileSystem === undefined || !usageOf(fileSystem).isMemory) return
  logger.warn(
    { dataDir },
    'The data folder is on tmpfs, so its files use the memory of the container, and the memory limit does not count them. Move it to a disk, or leave room for them with a lower memoryBytesMax',
  )
}
