/**
 * One connection to a node, from its hello until it ends. It detects a dead link by its silence, and joins the pieces of
 * long frames. Nothing of it remains after `end`.
 */

import type { Clock, Timers } from '../../core/ports.ts'
import { joinBytes } from '../../core/store/table/copy-bytes.ts'
import { encodeClientFrame } from '../../wire/client/codec.ts'
import type { NodeHello, Reply, Request } from '../../wire/client/messages.ts'
import { supports } from '../../wire/client/requests.ts'
import { FRAME_BYTES_MAX } from '../../wire/encoding/limits.ts'
import type { Dial } from './node-search.ts'

/**
 * The interval at which the client checks the link for silence. It sends a ping after two silent intervals, and drops
 * the link after four (8 s), which leaves time to retry reads within their default timeout.
 */
const SILENCE_CHECK_MS = 2_000
const CHECKS_BEFORE_PING = 2
const CHECKS_BEFORE_DEAD = 4
/**
 * A check that is this late indicates that the process or machine was suspended. A firewall may have silently dropped
 * the connection in the meantime, so the node must reply to a ping promptly.
 */
const SLEPT_MS = 2 * SILENCE_CHECK_MS
const WAKE_ANSWER_MS = 1_000
/**
 * A connection is considered stable after this many checks (40 s). Switching away from it starts a new search that
 * skips its address. The client leaves a node with a failed disk sooner than this, and then continues its previous
 * search.
 */
const CHECKS_BEFORE_STABLE = 20

const PACE = { kind: 'pace', id: 1 } as const
const TRACK = { kind: 'track', id: 1 } as const

interface LinkOwner {
  readonly timers: Timers
  readonly clock: Clock
  /** The round-trip time of the handshake. */
  readonly roundTripMs: number
  nextId(): number
  transmit(frame: Uint8Array): void
  /** Another interval has passed. `frozen` means dead, as a call of `suspect` had assumed. */
  checked(verdict: 'alive' | 'dead' | 'frozen'): void
}

export class OpenLink {
  readonly kind = 'open'
  readonly dial: Dial
  readonly url: string
  readonly node: NodeHello
  readonly #owner: LinkOwner
  /** The bytes of a frame that arrives in pieces. */
  readonly #pieces: Uint8Array[] = []
  #piecesBytes = 0
  #checks = 0
  #silentChecks = 0
  /** The time of the latest silence check by both clocks, since the monotonic one may stop while the machine sleeps. */
  #lastCheck = { monoMs: 0, wallMs: 0, receivedBytes: 0 as number | undefined }
  /** The unanswered ping that was sent after a sleep or by `suspect`. */
  #urgentPing: { readonly id: number; readonly verdict: 'dead' | 'frozen' } | undefined
  #cancelCheck: () => void = () => {}

  constructor(dial: Dial, node: NodeHello, owner: LinkOwner) {
    this.dial = dial
    this.url = dial.url
    this.node = node
    this.#owner = owner
    this.#scheduleCheck(SILENCE_CHECK_MS)
    const settings: Request[] = []
    if (supports(node.features, 'pace')) settings.push(PACE)
    if (supports(node.features, 'track')) settings.push(TRACK)
    if (settings.length > 0) this.send(encodeClientFrame(...settings))
  }

  get isStable(): boolean {
    return this.#checks >= CHECKS_BEFORE_STABLE
  }

  send(frame: Uint8Array): void {
    if (this.#hasSlept() && this.#urgentPing === undefined) this.#probe('dead')
    this.#owner.transmit(frame)
  }

  heard(): void {
    this.#silentChecks = 0
  }

  answered(id: number): void {
    if (id === this.#urgentPing?.id) this.#urgentPing = undefined
  }

  /** Returns the whole frame after its last piece. */
  addPiece({ bytes, more }: Extract<Reply, { kind: 'piece' }>): Uint8Array | 'partial' | 'too large' {
    this.send(encodeClientFrame(PACE))
    this.#pieces.push(bytes)
    this.#piecesBytes += bytes.length
    if (this.#piecesBytes > FRAME_BYTES_MAX) return 'too large'
    if (more) return 'partial'
    this.#piecesBytes = 0
    return joinBytes(this.#pieces.splice(0))
  }

  suspect(): void {
    if (this.#urgentPing === undefined) this.#probe('frozen')
  }

  end(): void {
    this.#cancelCheck()
  }

  #checkSilence(): void {
    // A long frame may still be arriving.
    const isSilent = this.dial.link?.receivedBytes === this.#lastCheck.receivedBytes && this.#silentChecks > 0
    const hasMissedPing = isSilent && this.#urgentPing !== undefined
    // Timers in a hidden browser tab fire once a minute, so every check there appears to follow a sleep.
    if (this.#hasSlept() && !hasMissedPing) {
      this.#probe('dead')
      return
    }
    this.#checks++
    this.#silentChecks = isSilent ? this.#silentChecks + 1 : 1
    const checksMax = CHECKS_BEFORE_DEAD + Math.floor((2 * this.#owner.roundTripMs) / SILENCE_CHECK_MS)
    if (hasMissedPing || this.#silentChecks >= checksMax) {
      this.#owner.checked(this.#urgentPing?.verdict ?? 'dead')
      return
    }
    this.#scheduleCheck(this.#urgentPing === undefined ? SILENCE_CHECK_MS : WAKE_ANSWER_MS)
    if (this.#silentChecks === CHECKS_BEFORE_PING) this.#ping()
    this.#owner.checked('alive')
  }

  #scheduleCheck(ms: number): void {
    const { clock, timers } = this.#owner
    this.#lastCheck = { monoMs: clock.monoMs(), wallMs: clock.wallMs(), receivedBytes: this.dial.link?.receivedBytes }
    this.#cancelCheck()
    this.#cancelCheck = timers.after(ms, () => this.#checkSilence())
  }

  #ping(): number {
    const id = this.#owner.nextId()
    this.send(encodeClientFrame({ kind: 'ping', id }))
    return id
  }

  #hasSlept(): boolean {
    const { clock } = this.#owner
    const { monoMs, wallMs } = this.#lastCheck
    return Math.max(clock.monoMs() - monoMs, clock.wallMs() - wallMs) > SILENCE_CHECK_MS + SLEPT_MS
  }

  /** `verdict` applies unless the node answers promptly. */
  #probe(verdict: 'dead' | 'frozen'): void {
    this.#silentChecks = 1
    this.#scheduleCheck(WAKE_ANSWER_MS + 2 * this.#owner.roundTripMs)
    this.#urgentPing = { id: this.#ping(), verdict }
  }
}
