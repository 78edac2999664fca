/**
 * The package entry `hearsay/offline`. It stores a subset of the keys on a device, where the application can read and
 * change them without a connection. Browsers load `browser/index.ts` instead.
 *
 * @module hearsay/offline
 */

import type { Client } from '../client/client.ts'
import { invalidArgument } from '../core/errors.ts'
import { openFolder, readFolder, removeEmptyFolder } from '../platform/disk.ts'
import { claimSubfolder } from '../platform/subfolder.ts'
import { hashesOf } from './attempt.ts'
import { DeviceMirror } from './device-mirror.ts'
import { checkOptions, type OfflineMirror, type OfflineOptions } from './offline-options.ts'
import type { DeviceStorage } from './storage/device-storage.ts'
import { FolderStorage } from './storage/folder-storage.ts'

export type { Conflict, OfflineMirror, OfflineOptions } from './offline-options.ts'

/** The store's name becomes a folder name. These names would escape the parent folder, or cannot be encoded. */
const NO_FOLDER = /^\.{1,2}$|\p{Surrogate}/u

/**
 * Keeps the keys of a prefix in a folder of this device. Throws `ERR_INVALID_ARGUMENT` for wrong options. While the folder
 * cannot be used, the mirror works in memory, and `storageError` says why.
 */
export function offline<V>(client: Client<V>, options: OfflineOptions<V>): OfflineMirror<V> {
  checkOptions(options)
  const { folder, name, prefix = '' } = options
  if (typeof folder !== 'string' || folder === '')
    throw invalidArgument(
      'folder must name a folder for the store. If a server renders this page, call connect and offline only in the browser',
    )
  if (NO_FOLDER.test(name))
    throw invalidArgument(`name must not be ${JSON.stringify(name)}, which is not a valid folder name`)
  const openStorage = async () => openStore(claimSubfolder(folder, encodeURIComponent(name)), prefix)
  return new DeviceMirror(client, options, { openStorage })
}

/** Opens the store of a prefix. Wiping it also removes its folder and `parent`, if they are empty. */
async function openStore(parent: string, prefix: string): Promise<DeviceStorage> {
  const names = await new Promise<readonly string[]>((resolve) =>
    readFolder(parent).list((_error, names) => resolve(names)),
  )
  const [plain, windows] = hashesOf(new TextEncoder().encode(prefix))
  // If both folders exist, use the one that format 1 would choose, which depends on how Node.js decodes `latin1`.
  const isPlain = names.includes(plain) && new TextDecoder('latin1').decode(Uint8Array.of(0x80)) === '\x80'
  const path = `${parent}/${names.includes(windows) && !isPlain ? windows : plain}`
  const removeFolder = () => removeEmptyFolder(path).then(() => removeEmptyFolder(parent))
  return new FolderStorage(await openFolder(path), removeFolder).open(path)
}
