/**
 * Keeps the connections of concurrent test files apart. When a test stops a node, its clients and peers keep dialling
 * that port, and the operating system may meanwhile give it to a server of another test. So a server that asks for any
 * port of the loopback gets one that stays reserved until its test file has ended.
 */

import { type ListenOptions, Server } from 'node:net'
import { afterAll } from 'vitest'
import { LOOPBACK } from '../../src/local/place.ts'
import { type PortReservation, reservePort } from '../../src/local/port-reservation.ts'

const { listen } = Server.prototype
const reservations: PortReservation[] = []

Server.prototype.listen = function (this: Server, ...args: unknown[]): Server {
  const [first, host] = args
  const options = (typeof first === 'object' ? first : { port: first, host }) as ListenOptions
  if (options.port !== 0 || options.host !== LOOPBACK) return Reflect.apply(listen, this, args)
  const callbacks = args.filter((arg) => typeof arg === 'function')
  const listenAt = (reservation: PortReservation): void => {
    reservations.push(reservation)
    Reflect.apply(listen, this, [{ ...options, port: reservation.port }, ...callbacks])
  }
  reservePort().then(listenAt, (error) => this.emit('error', error))
  return this
}

afterAll(() => {
  Server.prototype.listen = listen
  for (const reservation of reservations) reservation.release()
})
