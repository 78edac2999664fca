/**
 * Gives each name a subfolder of its own on every file system. macOS and Windows ignore case by default, so `Ada` and `ada`
 * would share one, Windows reserves some names and characters, and all systems limit the length. A name gets the subfolder
 * of the same spelling where that is possible, and otherwise a substitute with a hash.
 */

import { createHash } from 'node:crypto'
import { readdirSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { makeFolder, toFolderError } from './disk.ts'

/** Names of devices, also with an extension; forbidden characters; a dot or a space at the end, which Windows drops. */
const RESERVED_ON_WINDOWS = /^(con|prn|aux|nul|com\d|lpt\d)(\.|$)|[<>:"|?*]|[. ]$/i
/** The limit of common file systems for one component of a path. */
const NAME_BYTES_MAX = 255
const READABLE_CHARS_MAX = 32
const HASH_CHARS = 32

/**
 * Returns the path of the subfolder for `name`, which may not exist yet. `name` must not contain path separators, or
 * end in the hash suffix of a substitute. Throws `ERR_FOLDER_UNUSABLE` or `ERR_DISK_FULL`.
 */
export function claimSubfolder(parent: string, name: string): string {
  const folder = resolve(parent)
  if (Buffer.byteLength(name) > NAME_BYTES_MAX) return join(folder, substituteFor(name))
  try {
    return join(folder, chooseName(folder, name))
  } catch (error) {
    // A user may be allowed to enter the parent, but not to list it. Opening the subfolder reports any other denial.
    if ((error as NodeJS.ErrnoException).code === 'EACCES') return join(folder, name)
    throw toFolderError(join(folder, name), error)
  }
}

function chooseName(folder: string, name: string): string {
  const substitute = substituteFor(name)
  makeFolder(folder)
  const present = readdirSync(folder)
  // Keep using the substitute even if the conflicting folder has been removed.
  if (present.includes(substitute)) return substitute
  if (present.includes(name)) return name
  if (process.platform === 'win32' && RESERVED_ON_WINDOWS.test(name)) return substitute
  // Let the file system detect a case collision, which is safe even between concurrent processes: the listing shows the
  // spelling that created the folder.
  makeFolder(join(folder, name))
  return readdirSync(folder).includes(name) ? name : substitute
}

function substituteFor(name: string): string {
  const readable = name.replace(/[^\w-]/g, '').slice(0, READABLE_CHARS_MAX)
  return `${readable}+${createHash('sha256').update(name).digest('hex').slice(0, HASH_CHARS)}`
}
