/** A port bounds its connections without a hello, also with TLS. */

import { connect, type Socket } from 'node:net'
import { describe, expect, it, onTestFinished } from 'vitest'
import { readSecrets } from '../../src/access/secret.ts'
import type { Link } from '../../src/core/ports.ts'
import { UNIDENTIFIED_CONNECTIONS_MAX } from '../../src/transport/unidentified-connections.ts'
import { createWsTransport } from '../../src/transport/ws-transport.ts'
import { DIAL_OPTIONS, dialled, frameHeader, rawUpgrade, until } from './sockets.ts'
import { start } from './unidentified-connections-setup.ts'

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
  it('closes when too many newer ones are open, also at a port with TLS; a link with a hello stays', async () => {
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
  })
})
