/** Measures the kernel's socket buffers on Linux. They count towards the limit of a cgroup v2, and Node.js cannot size them. */

import { type ReadText, readIfVisible, unifiedGroupFolders } from './cgroup-limits.ts'

const CHARGE = /^sock (\d+)$/m
/** A row of /proc/net/tcp: its send and receive queue in hexadecimal, and its inode. */
const SOCKET_ROW = /^ *\d+: \S+ \S+ \S+ (\w+):(\w+)(?: +\S+){4} +(\d+)/gm

export interface SocketBuffers {
  /** The socket memory charged to the cgroup of this process; 0 on systems that do not charge it. */
  chargedBytes(): number
  /** The bytes that wait in each TCP socket, by its inode. This takes milliseconds. */
  queuedBytes(): ReadonlyMap<number, number>
}

export function socketBuffers(read: ReadText = readIfVisible): SocketBuffers {
  const files = unifiedGroupFolders(read).map((folder) => `${folder}/memory.stat`)
  const statistics = files.findLast((file) => CHARGE.test(read(file)))
  return {
    chargedBytes: () => (statistics === undefined ? 0 : Number(CHARGE.exec(read(statistics))?.[1] ?? 0)),
    queuedBytes() {
      const table = read('/proc/self/net/tcp') + read('/proc/self/net/tcp6')
      const queues = new Map<number, number>()
      for (const [, unsent = '', unread = '', inode] of table.matchAll(SOCKET_ROW))
        queues.set(Number(inode), Number.parseInt(unsent, 16) + Number.parseInt(unread, 16))
      return queues
    },
  }
}
