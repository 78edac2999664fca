/** A real Redis, where one is installed. It ends with its test. */

import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { scratchFolder } from '../support/cleanup.ts'
import { spawnProgram } from '../support/programs.ts'

export const HAS_REDIS: boolean = spawnSync('redis-server', ['--version']).status === 0

/** Returns the path of its socket. */
export async function startRealRedis(): Promise<string> {
  const folder = scratchFolder()
  const socket = join(folder, 'socket')
  await spawnProgram('redis-server', ['--port', '0', '--unixsocket', socket, '--save', '', '--dir', folder]).until(
    /ready to accept/i,
  )
  return socket
}
