/** Connections without a hello cost the node little, and keep nobody out. */

import { describe, expect, it } from 'vitest'
import { HELLO_BYTES_MAX } from '../../src/transport/unidentified-connections.ts'
import { frameHeader, rawUpgrade, until } from './sockets.ts'
import { start } from './unidentified-connections-setup.ts'

describe('a connection without a hello', () => {
  it.each(['/', '/peer'])('closes at %s when a long frame comes first', async (path) => {
    const { port, saw } = await start()
    const socket = await rawUpgrade(port, path)
    socket.write(Buffer.concat([frameHeader(1_000_000), Buffer.alloc(3 * HELLO_BYTES_MAX)]))
    await until(() => saw[0]?.isClosed === true)
    expect(saw[0]?.reasons[0]).toContain('before the hello')
  })

  it('stays limited after a first frame that closes the link', async () => {
    const { port, saw, links } = await start()
    const socket = await rawUpgrade(port, '/')
    socket.write(Buffer.concat([frameHeader(1), Buffer.from('x'), frameHeader(900_000), Buffer.alloc(800_000)]))
    let readBytes = 0
    await until(() => {
      readBytes = Math.max(readBytes, links[0]?.receivedBytes ?? 0)
      return saw[0]?.isClosed === true
    })
    expect(saw[0]?.frames).toHaveLength(1)
    // The last read of the socket may bring 64 KiB more.
    expect(readBytes).toBeLessThan(3 * HELLO_BYTES_MAX)
  })

  it('has no such limit from the end of its hello, even if more bytes come with it', async () => {
    const { port, saw, links } = await start()
    const socket = await rawUpgrade(port, '/')
    const hello = Buffer.alloc(HELLO_BYTES_MAX - 100, 'hey')
    const header = frameHeader(hello.length)
    socket.write(header)
    const before = links[0]?.receivedBytes ?? 0
    await until(() => (links[0]?.receivedBytes ?? 0) === before + header.length)
    socket.write(Buffer.concat([hello, frameHeader(900_000), Buffer.alloc(900_000)]))
    await until(() => saw[0]?.frames.length === 2)
    expect(saw[0]?.isClosed).toBe(false)
    socket.destroy()
  })
})
