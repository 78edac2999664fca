/** Connections to the Redis port: one of ioredis, and one that sends bytes as they are. Each closes at the end of its test. */

import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { Redis } from 'ioredis'
import { atEnd } from '../support/cleanup.ts'

export function redis(url: string, options: object = {}): Redis {
  const client = new Redis(url, { maxRetriesPerRequest: 0, retryStrategy: () => null, ...options })
  atEnd(() => client.disconnect())
  return client.on('error', () => {})
}

export interface RedisSocket {
  readonly socket: Socket
  /** Sends the text, and returns all replies when they end with `end`. */
  ask(text: string, end: string): Promise<string>
}

export async function redisSocket(url: string): Promise<RedisSocket> {
  const { hostname, port } = new URL(url)
  const socket = connect(Number(port), hostname)
  await once(socket, 'connect')
  atEnd(() => socket.destroy())
  let text = ''
  socket.on('data', (bytes) => {
    text += bytes.toString('latin1')
  })
  return {
    socket,
    async ask(line, end) {
      text = ''
      socket.write(line)
      while (!text.endsWith(end)) await once(socket, 'data')
      return text
    },
  }
}
