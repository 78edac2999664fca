/**
 * The deadline of one dial, which begins again with each step: the name lookup, the TCP connection to each address,
 * each round trip of TLS, and the upgrade. Only completed steps count as progress, not bytes, so a peer that trickles gains no time.
 */

import { getDefaultAutoSelectFamilyAttemptTimeout, type LookupFunction, type Socket } from 'node:net'
import { SILENT_NAME_SERVERS } from '../core/membership/dial-reasons.ts'
import type { DialStep } from '../core/ports.ts'
import { nextTick } from '../platform/real-timers.ts'

/** A resolver waits five seconds for each name server that is down, and does so again for each search domain. */
export const LOOKUP_TIMEOUT_MS = 30_000

/** Exceeds the longest supported round trip, 1.4 s. */
const ADDRESS_TIMEOUT_MS = 1_500
/** Further silent addresses earn a dial no more time. The next dial resolves the name again. */
export const SILENT_ADDRESSES_MAX = 10

/** How long to wait for one address of a name. Node.js abandons it for the next, so its default is too short. */
export function addressTimeoutMs(): number {
  return Math.max(ADDRESS_TIMEOUT_MS, getDefaultAutoSelectFamilyAttemptTimeout())
}

interface DeadlineEvents {
  progressed(next: DialStep): void
  expired(reason: string): void
}

export class DialDeadline {
  readonly #stepTimeoutMs: number
  readonly #events: DeadlineEvents
  /** `undefined` once the dial has ended. */
  #timer: NodeJS.Timeout | undefined

  constructor(stepTimeoutMs: number, events: DeadlineEvents) {
    this.#stepTimeoutMs = stepTimeoutMs
    this.#events = events
    this.#startTimer('handshake')
  }

  watchLookup(lookup: LookupFunction): LookupFunction {
    return (name, options, done) => {
      this.#begin('lookup')
      lookup(name, options, (error, address, family) => {
        if (error === null) this.progressed()
        done(error, address, family)
      })
    }
  }

  watchSocket(socket: Socket): void {
    let silentCount = 0
    socket.on('connectionAttemptTimeout', () => {
      silentCount++
      if (silentCount <= SILENT_ADDRESSES_MAX) this.progressed()
    })
    socket.once('connect', this.progressed)
    socket.once('secureConnect', this.progressed)
  }

  readonly progressed = (): void => this.#begin('handshake')

  end(): void {
    clearTimeout(this.#timer)
    this.#timer = undefined
  }

  #begin(step: DialStep): void {
    if (this.#timer === undefined) return
    clearTimeout(this.#timer)
    this.#startTimer(step)
    // A lookup begins before `dial` has returned.
    nextTick(() => {
      if (this.#timer !== undefined) this.#events.progressed(step)
    })
  }

  #startTimer(step: DialStep): void {
    const timeoutMs = step === 'lookup' ? LOOKUP_TIMEOUT_MS : this.#stepTimeoutMs
    const missing = step === 'lookup' ? SILENT_NAME_SERVERS : 'no answer'
    this.#timer = setTimeout(() => this.#events.expired(`ETIMEDOUT: ${missing} within ${timeoutMs} ms`), timeoutMs)
  }
}
