/** Finds different free ports on the loopback, for programs that do not run in a local cluster. */

import { reservePort } from '../../src/local/port-reservation.ts'

/** The ports stay reserved until this process ends, so no other test or tool takes one before or between its uses. */
export async function freePorts(count: number): Promise<number[]> {
  const reservations = await Promise.all(Array.from({ length: count }, reservePort))
  return reservations.map(({ port }) => port)
}

export async function freeAddresses(count: number): Promise<readonly string[]> {
  return (await freePorts(count)).map((port) => `127.0.0.1:${port}`)
}
