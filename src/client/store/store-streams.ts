/** Opens the watches, mirrors and subscriptions of a store. Each ends with its timeout, its signal or its store. */

import type { HearsayError } from '../../core/errors.ts'
import type { KeyRange } from '../../core/model/key-range.ts'
import type { Timers } from '../../core/ports.ts'
import {
  abortedError,
  type CallOptions,
  closedError,
  onAbort,
  TIMEOUT_MS_MAX,
  timeoutError,
} from '../calls/call-options.ts'
import type { BeginTrace } from '../calls/call-tracing.ts'
import { inCallerContext } from '../calls/caller-context.ts'
import type { ByteStore, Followed, WatchSink } from './byte-store.ts'
import { LiveMirror, type MirrorOwner } from './live-mirror.ts'
import type { Mirror, MirrorOptions, Watch, WatchOptions } from './store.ts'
import { parseResumePoint, type ResumePoint, watchFrom } from './watch-resume.ts'
import { type StreamOwner, WatchStream } from './watch-stream.ts'

/** `isClose` means that the application closed the store. */
type End = (error: HearsayError, isClose?: boolean) => void
interface Ending {
  readonly fail: End
}

interface OpenStreamOwner {
  readonly end: End
  readonly timers: Timers
  onEnd(): void
  onReady(): void
}

interface OwningStore {
  isClosed(): boolean
  checkOpen(): void
}

export class StoreStreams {
  readonly #bytes: ByteStore
  readonly #timers: Timers
  readonly #store: OwningStore
  /** The function that ends each open stream, with the store that owns it. A store and its sub-stores share this map. */
  readonly #open: Map<End, OwningStore>

  /** `within` belongs to the parent of a sub-store. */
  constructor(bytes: ByteStore, timers: Timers, store: OwningStore, within: StoreStreams | undefined) {
    this.#bytes = bytes
    this.#timers = timers
    this.#store = store
    this.#open = within === undefined ? new Map() : within.#open
  }

  /** Ends the streams whose store has been closed. */
  endClosed(): void {
    for (const [end, store] of [...this.#open]) if (store.isClosed()) end(closedError(), true)
  }

  /** Ends the streams of a store that is about to close, and of all its sub-stores. */
  endAll(): void {
    for (const end of [...this.#open.keys()]) end(closedError(), true)
  }

  watch<W>(followed: Followed<W>, options: WatchOptions, trace: BeginTrace): Watch<W> {
    const stream = this.#follow(
      followed.range,
      options,
      trace,
      (owner, at) => new WatchStream(withCallerContext(followed), options, at, owner),
    )
    // Only the option `boundaries` adds events, and its overload of `watch` declares them.
    return stream as Watch<W>
  }

  mirror<W>(followed: Followed<W>, options: MirrorOptions, trace: BeginTrace): Mirror<W> {
    // A mirror needs the whole state, even if its caller passes the options of a watch.
    return this.#follow(
      followed.range,
      { ...options, from: undefined },
      trace,
      (owner) => new LiveMirror(withCallerContext(followed), options, owner),
    )
  }

  /** Opens a watch for a reader. */
  #follow<R extends WatchSink & Ending>(
    range: KeyRange,
    options: WatchOptions,
    trace: BeginTrace,
    createReader: (owner: StreamOwner & MirrorOwner, resumePoint: ResumePoint | undefined) => R,
  ): R {
    return this.keepOpen(options, trace, ({ end, onEnd, onReady }) => {
      const resumePoint = parseResumePoint(options.from)
      const owner = {
        end,
        onEnd,
        onReady,
        onRoom: () => handle.resume(),
        onCursor: () => handle.pushCursor?.(),
        ageMs: () => Math.max(handle.ageMs(), handle.uncertainMs?.() ?? 0),
        isBehindReads: () => handle.isBehindReads?.() === true,
        pushAhead: (key: string | undefined) => handle.pushAhead?.(key),
      }
      const reader = createReader(owner, resumePoint)
      const handle =
        resumePoint === undefined
          ? this.#bytes.watch(range, undefined, reader, end)
          : watchFrom(this.#bytes, range, resumePoint, reader, end)
      return [reader, () => handle.stop()]
    })
  }

  /**
   * Opens a stream, and ends it when its timeout passes, its signal aborts or the store closes. `open` returns the
   * reader, and a function that stops the events. The trace lasts until the stream is ready.
   */
  keepOpen<R extends Ending>(
    options: CallOptions,
    trace: BeginTrace | undefined,
    open: (owner: OpenStreamOwner) => readonly [reader: R, stop: () => void],
  ): R {
    this.#store.checkOpen()
    const { signal, timeout } = options
    let cancel = (): void => {}
    let releaseSignal = (): void => {}
    const onEnd = (): void => {
      stop()
      cancel()
      releaseSignal()
      endTrace?.()
      this.#open.delete(end)
    }
    const end: End = (error, isClose) => {
      if (!isClose) endTrace?.(error)
      onEnd()
      reader.fail(error, isClose)
    }
    const onReady = (): void => {
      cancel()
      endTrace?.()
    }
    const [reader, stop] = open({ end, onEnd, onReady, timers: this.#timers })
    const endTrace = trace?.()
    if (timeout !== undefined) {
      cancel = this.#timers.after(Math.min(timeout, TIMEOUT_MS_MAX), () => end(timeoutError(timeout, false)))
    }
    releaseSignal = onAbort(signal, (aborted) => end(abortedError(aborted, false)))
    this.#open.set(end, this.#store)
    return reader
  }
}

/** The codec and `onError` run when a change arrives, which on an embedded node is during the call of its writer. */
function withCallerContext<V>(followed: Followed<V>): Followed<V> {
  return { ...followed, decode: inCallerContext(followed.decode) }
}
