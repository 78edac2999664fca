/** Warns about a data folder whose files count towards the memory of the container, which the default limit ignores. */

import { statfs } from 'node:fs/promises'
import { totalmem } from 'node:os'
import type { Logger } from '../core/ports.ts'

/** The types of tmpfs and ramfs on Linux. */
const MEMORY_FILE_SYSTEMS: readonly number[] = [0x01021994, 0x858458f6]

export async function warnIfInMemory(
  dataDir: string,
  availableBytes: number,
  logger: Pick<Logger, 'warn'>,
): Promise<void> {
  if (availableBytes >= totalmem()) return
  // A sandbox may forbid the call, and a warning is no reason to fail.
  const fileSystem = await statfs(dataDir).catch(() => undefined)
  if (fileSystem === undefined || !MEMORY_FILE_SYSTEMS.includes(fileSystem.type)) return
  logger.warn(
    { dataDir },
    'The data folder is on tmpfs, so its files use the memory of the container, and the memory limit does not count them. Move it to a disk, or leave room for them with a lower memoryBytesMax',
  )
}
