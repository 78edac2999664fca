/** How the port for raw TCP clients refuses and ends connections. */

import { once } from 'node:events'
import { connect, Socket } from 'node:net'
import { describe, expect, it, vi } from 'vitest'
import { ConnectionBudget } from '../../src/budget/connection-budget.ts'
import { TcpConnection } from '../../src/transport/tcp-connection.ts'
import { listenTcp } from '../../src/transport/tcp-listener.ts'
import { atEnd } from '../support/cleanup.ts'
import { VirtualTime } from '../support/virtual-time.ts'

const ignore = (): void => {}
const logger = { debug: ignore, info: ignore, warn: ignore, error: ignore }

it('a client beyond the maximum of the port is told so', async () => {
  const { host, port, close } = await listenTcp({
    host: '127.0.0.1',
    port: 0,
    connectionsMax: 1,
    refusal: 'full',
    budget: new ConnectionBudget({ timers: new VirtualTime(), logger }),
    logger,
    onConnection: () => ({ opened: ignore, frame: ignore, drained: ignore, inputEnded: ignore, closed: ignore }),
  })
  atEnd(close)
  await once(connect(port, host).on('error', ignore), 'connect')
  expect((await connect(port, host).toArray()).join('')).toBe('full')
})

describe('a connection that the node ends', () => {
  function endWithUnsentBytes(): Socket {
    vi.useFakeTimers()
    atEnd(() => vi.useRealTimers())
    const socket = new Socket()
    vi.spyOn(socket, 'end').mockReturnThis()
    new TcpConnection(socket).end()
    return socket
  }

  it('stays open until its replies are sent', () => {
    const socket = endWithUnsentBytes()
    vi.runAllTimers()
    expect(socket.destroyed).toBe(false)
  })

  it('is cut if the client does not close it afterwards', () => {
    const socket = endWithUnsentBytes()
    socket.emit('finish')
    vi.runAllTimers()
    expect(socket.destroyed).toBe(true)
  })

  it('is not retained by a timer once it has closed', () => {
    const socket = endWithUnsentBytes()
    socket.emit('finish')
    socket.emit('close')
    expect(vi.getTimerCount()).toBe(0)
  })
})
