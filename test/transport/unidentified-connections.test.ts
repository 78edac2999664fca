/** Connections without a hello cost the node little, and keep nobody out. */

import { connect, type Socket } from 'node:net'
import { describe, expect, it, onTestFinished } from 'vitest'
import { readSecrets } from '../../src/access/secret.ts'
import type { Link } from '../../src/core/ports.ts'
import { HELLO_BYTES_MAX, UNIDENTIFIED_CONNECTIONS_MAX } from '../../src/transport/unidentified-connections.ts'
import type { ListenOptions } from '../../src/transport/ws-listener.ts'
import { createWsTransport } from '../../src/transport/ws-transport.ts'
import { RUNS_SLOW_TESTS } from '../support/depth.ts'
import { Witness } from '../support/witness.ts'
import { DIAL_OPTIONS, dialled, frameHeader, rawUpgrade, until, witnessed } from './sockets.ts'

/** Closes its link after a first frame that does not begin with `hey`. */
class Owner extends Witness {
  readonly #link: Link

  constructor(link: Link) {
    super()
    this.#link = link
  }

  override frame(bytes: Uint8Array): void {
    super.frame(bytes)
    if (this.frames.length === 1 && !Buffer.from(bytes).toString().startsWith('hey'))
      this.#link.close('this is no hello')
  }
}

const start = (options?: Partial<ListenOptions>) => witnessed(options, (link) => new Owner(link))

/** Opens connections that send nothing. */
function silentStrangers(port: number): { strangers: readonly Socket[]; add(count: number): Promise<void> } {
  const strangers: Socket[] = []
  onTestFinished(() => {
    for (const socket of strangers) socket.destroy()
  })
  const add = async (count: number): Promise<void> => {
    const end = strangers.length + count
    while (strangers.length < end) {
      const socket = connect(port, '127.0.0.1').on('error', () => undefined)
      strangers.push(socket.resume())
      // The queue of the operating system is shorter than `count`.
      if (strangers.length % 100 === 0 || strangers.length === end) await until(() => !socket.connecting)
    }
  }
  return { strangers, add }
}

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

  it.runIf(RUNS_SLOW_TESTS)(
    'closes when too many newer ones are open, also at a port with TLS; a link with a hello stays',
    async () => {
      const secrets = readSecrets('S'.repeat(40), 'secret')
      const access = { secrets: () => secrets }
      const { port, saw } = await start({ tls: { ...access, certificate: undefined } })
      const transport = createWsTransport({ ...DIAL_OPTIONS, path: '/' }, access)
      const dial = async (frame: Uint8Array): Promise<Link> => {
        const { link } = await dialled(port, transport)
        link.send(frame)
        return link
      }
      const known = await dial(Buffer.from('hey'))
      await until(() => saw[0]?.frames.length === 1)
      const { strangers, add } = silentStrangers(port)
      await add(UNIDENTIFIED_CONNECTIONS_MAX)
      expect(strangers.filter(({ destroyed }) => destroyed)).toEqual([])
      await add(1)
      await until(() => strangers[0]?.destroyed === true)
      const late = await rawUpgrade(port, '/')
      late.write(Buffer.concat([frameHeader(3), Buffer.from('hey')]))
      await until(() => saw[1]?.frames.length === 1)
      expect(strangers.filter(({ destroyed }) => destroyed)).toHaveLength(2)
      await dial(Buffer.alloc(900_000))
      await until(() => saw[2]?.isClosed === true)
      expect(saw[2]?.reasons[0]).toContain('before the hello')
      expect(saw[0]?.isClosed).toBe(false)
      expect(saw[1]?.isClosed).toBe(false)
      known.close('done')
      late.destroy()
    },
  )
})
