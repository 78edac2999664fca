/**
 * Compression of the links between nodes, with permessage-deflate (RFC 7692). Both directions keep their context from
 * message to message, which shrinks even heartbeats to a fifth.
 *
 * ws negotiates the extension and frames the messages, but this file calls zlib. ws would do so in the thread pool of
 * Node.js, where each heartbeat waits several times behind the application's work, and then for a turn of the event loop.
 * Synchronous calls keep no state, so each gets the latest bytes of its direction as a dictionary. Deno ignores
 * zlib's option for that. It therefore deflates without context, and inflating passes the bytes as a stored block.
 *
 * This replaces two methods of an internal object of ws. `test/transport/compression.test.ts` fails if that changes.
 */

import { Buffer } from 'node:buffer'
import { constants, deflateRawSync, inflateRawSync } from 'node:zlib'
import type { WebSocket } from 'ws'
import { nextTick } from '../platform/real-timers.ts'
import { HELLO_BYTES_MAX } from './unidentified-connections.ts'
import { queueZlibJob } from './zlib-queue.ts'

const EXTENSION = 'permessage-deflate'
/** Higher levels take twice the time, and save about a tenth more. */
const LEVEL = 1
const WINDOW_BITS_MAX = 15
const WINDOW_BYTES = 2 ** WINDOW_BITS_MAX
/** A longer message is deflated in several jobs, between which other links get their turn. */
const SLICE_BYTES = 64 * 1024
/** Loading the dictionary takes about as long as deflating this many bytes. */
const DICTIONARY_COST_BYTES = 4 * 1024
/** A longer message keeps at most an eighth more memory alive than its own. */
const COPIED_BYTES_MAX = 8 * WINDOW_BYTES
/** Every flush ends with these bytes, so the sender omits them (RFC 7692, 7.2.1). */
const FLUSH_MARK = Buffer.of(0, 0, 0xff, 0xff)
const EMPTY = Buffer.alloc(0)
const STORED_HEADER_BYTES = 5

type Done = (error: Error | null, result?: Buffer) => void

/** ws waits for `done` before it calls a method again. It would fail if `done` were called synchronously. */
interface Extension {
  readonly params: Readonly<Record<string, number | boolean | undefined>>
  compress(fragment: Buffer, isLast: boolean, done: Done): void
  decompress(fragment: Buffer, isLast: boolean, done: Done): void
}

/** The extension of a WebSocket that has negotiated it, or `undefined` if this version of ws has other internals. */
export function extensionOf(ws: WebSocket): Extension | undefined {
  const found = (ws as { _extensions?: Record<string, Partial<Extension>> })._extensions?.[EXTENSION]
  const isKnown = found?.params !== undefined && found.compress?.length === 3 && found.decompress?.length === 3
  return isKnown ? (found as Extension) : undefined
}

export class Compression {
  readonly #frameBytesMax: number
  readonly #windowBits: number
  /** `undefined` if the other side keeps no context, as many gateways do not. */
  readonly #sent: RecentBytes | undefined
  readonly #received = new RecentBytes()
  /** The start of a fragmented message. ws limits its size and the number of its fragments. */
  readonly #fragments: Uint8Array[] = []
  /** How much may still be inflated for a stranger; `undefined` once it is accepted. A gateway may compress a hello. */
  #helloBytesLeft: number | undefined = HELLO_BYTES_MAX

  constructor(extension: Extension, side: 'client' | 'server', frameBytesMax: number) {
    const windowBits = extension.params[`${side}_max_window_bits`]
    this.#frameBytesMax = frameBytesMax
    this.#windowBits = typeof windowBits === 'number' ? windowBits : WINDOW_BITS_MAX
    this.#sent = extension.params[`${side}_no_context_takeover`] === true ? undefined : new RecentBytes()
    // Links never fragment their own messages.
    extension.compress = (message, _isLast, done) => queueZlibJob(() => this.#deflate(message, [], done))
    extension.decompress = (fragment, isLast, done) => this.#fragmentArrived(fragment, isLast, done)
  }

  /** The other side has identified itself, so only the limit of a frame applies from now on. */
  acceptPeer(): void {
    this.#helloBytesLeft = undefined
  }

  #deflate(rest: Buffer, deflated: Buffer[], done: Done): number {
    const slice = rest.subarray(0, SLICE_BYTES)
    const options = { level: LEVEL, windowBits: this.#windowBits, finishFlush: constants.Z_SYNC_FLUSH }
    deflated.push(deflateRawSync(slice, { ...options, dictionary: this.#sent?.dictionary }))
    this.#sent?.append(slice)
    if (rest.length > SLICE_BYTES) queueZlibJob(() => this.#deflate(rest.subarray(SLICE_BYTES), deflated, done))
    else done(null, Buffer.concat(deflated).subarray(0, -FLUSH_MARK.length))
    return DICTIONARY_COST_BYTES + slice.length
  }

  #fragmentArrived(fragment: Buffer, isLast: boolean, done: Done): void {
    if (!isLast) {
      // A view would keep the whole buffer of its read alive.
      this.#fragments.push(new Uint8Array(fragment))
      nextTick(done, null, EMPTY)
      return
    }
    const deflated = Buffer.concat([...this.#fragments.splice(0), fragment, FLUSH_MARK])
    const inflate = (): number => this.#inflate(deflated, done)
    // While a hello waited in the queue, the frames behind it would count towards its limit.
    if (this.#helloBytesLeft !== undefined) nextTick(inflate)
    else queueZlibJob(inflate)
  }

  #inflate(deflated: Buffer, done: Done): number {
    const maxOutputLength = this.#helloBytesLeft ?? this.#frameBytesMax
    const recent = this.#received.dictionary ?? EMPTY
    // In several chunks, a short message would take twice as long.
    const chunkSize = recent.length + constants.Z_DEFAULT_CHUNK
    const options = { maxOutputLength: recent.length + maxOutputLength, chunkSize, finishFlush: constants.Z_SYNC_FLUSH }
    let message: Buffer
    try {
      message = inflateRawSync(afterStoredBlock(recent, deflated), options).subarray(recent.length)
    } catch (error) {
      const why = error instanceof RangeError ? `it exceeds ${maxOutputLength} bytes` : (error as Error).message
      done(new Error(`protocol error: cannot inflate a message: ${why}`))
      return maxOutputLength
    }
    if (this.#helloBytesLeft !== undefined) this.#helloBytesLeft -= message.length
    this.#received.append(message)
    // The result is a view, which would keep the recent bytes and a whole chunk of zlib alive.
    done(null, message.length < COPIED_BYTES_MAX ? Buffer.from(message) : message)
    return deflated.length + message.length
  }
}

/** Prepends an uncompressed block (RFC 1951, 3.2.4), to which the deflated blocks can refer as to a dictionary. */
function afterStoredBlock(stored: Buffer, deflated: Buffer): Buffer {
  const header = Buffer.alloc(STORED_HEADER_BYTES)
  header.writeUInt16LE(stored.length, 1)
  header.writeUInt16LE(stored.length ^ 0xffff, 3)
  return Buffer.concat([header, stored, deflated])
}

/** The latest uncompressed bytes of one direction, to which the next message may refer. */
class RecentBytes {
  #bytes: Buffer | undefined
  #length = 0

  get dictionary(): Buffer | undefined {
    return this.#bytes?.subarray(0, this.#length)
  }

  append(message: Buffer): void {
    const added = message.subarray(-WINDOW_BYTES)
    const keptLength = Math.min(this.#length, WINDOW_BYTES - added.length)
    this.#bytes ??= Buffer.alloc(WINDOW_BYTES)
    this.#bytes.copyWithin(0, this.#length - keptLength, this.#length)
    this.#bytes.set(added, keptLength)
    this.#length = keptLength + added.length
  }
}
