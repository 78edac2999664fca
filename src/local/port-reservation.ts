/**
 * Reserves free ports of the loopback, so that a crashed node finds its port free again. They lie below the range from
 * which operating systems choose ports, and other local clusters respect the reservation, which ends with its process.
 */

import { randomInt } from 'node:crypto'
import { HearsayError } from '../core/errors.ts'
import { takeName } from '../platform/machine-name.ts'
import { bindError } from '../transport/port-probe.ts'
import { LOOPBACK } from './place.ts'

const FIRST_PORT = 15_000
const END_PORT = 32_000
const ATTEMPTS_MAX = 200

export interface PortReservation {
  readonly port: number
  release(): void
}

/** Rejects with `ERR_ADDRESS_UNAVAILABLE`, for example in a sandbox without a network. */
export async function reservePort(): Promise<PortReservation> {
  let failure: string | undefined = 'EADDRINUSE'
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    const port = randomInt(FIRST_PORT, END_PORT)
    const release = await takeName(`port/${port}`)
    if (release === undefined) continue
    failure = await bindError(LOOPBACK, port)
    if (failure === undefined) return { port, release }
    release()
  }
  throw new HearsayError('ERR_ADDRESS_UNAVAILABLE', `cannot listen at any port of ${LOOPBACK}: ${failure}`)
}
