/**
 * An async iterator over pushed events, which are queued in order until the reader asks for them. An error discards the
 * queued events and is thrown once, after which the iterator is done.
 */

import { HearsayError } from '../../core/errors.ts'
import { failedCall } from '../calls/call-promise.ts'

/** The maximum number of pending calls of `next`. */
const READERS_MAX = 1024

type Result<E> = IteratorResult<E>

/** Settles a call of `next`. */
type Reader<E> = (result: Result<E> | Promise<never>) => void

export abstract class EventStream<E> implements AsyncIterableIterator<E>, AsyncDisposable {
  readonly #readers: Reader<E>[] = []
  #isOver = false
  /** A `for await` reads the stream. */
  #isInLoop = false
  /** The program itself has closed the store. */
  #isClosed = false
  #error: HearsayError | undefined

  protected get isOver(): boolean {
    return this.#isOver
  }

  protected get hasWaitingReader(): boolean {
    return this.#readers.length > 0
  }

  /** Removes and returns the next queued event, if there is one. An exception ends the stream. */
  protected abstract take(): E | undefined
  /** Called after events were delivered to the pending readers. */
  protected taken(): void {}
  /** Drops all waiting events. */
  protected abstract clear(): void
  /** The reader has left the loop, or `take` has failed. Called once. */
  protected abstract left(): void

  /** Delivers queued events to the pending readers. */
  protected wake(): void {
    try {
      while (this.#readers.length > 0) {
        const value = this.take()
        if (value === undefined) break
        this.#readers.shift()?.({ done: false, value })
      }
    } catch (error) {
      // A `for await` loop does not call `return` after an error, so end the stream here.
      this.#readers.shift()?.(failedCall(error))
      this.#end()
    }
    if (!this.#isOver) this.taken()
  }

  /**
   * Ends the stream with an error, which the next read throws. `isClose` means that the application closed the store.
   * It does not call `left`, because the owner that calls `fail` does its own cleanup.
   */
  fail(error: HearsayError, isClose = false): void {
    if (this.#isOver) return
    this.#finish()
    this.#error = error
    this.#isClosed = isClose
    const reader = this.#readers.shift()
    const thrown = reader && this.#takeError()
    reader?.(thrown === undefined ? { done: true, value: undefined } : failedCall(thrown))
    this.#release()
  }

  next(): Promise<Result<E>> {
    const error = this.#takeError()
    if (error !== undefined) return failedCall(error)
    if (this.#isOver) return Promise.resolve({ done: true, value: undefined })
    return new Promise((resolve) => {
      if (this.#readers.length === READERS_MAX)
        throw new HearsayError('ERR_OVERLOADED', `${READERS_MAX} calls of next are waiting already`)
      this.#readers.push(resolve)
      this.wake()
    })
  }

  return(): Promise<Result<E>> {
    this.#error = undefined
    this.#end()
    return Promise.resolve({ done: true, value: undefined })
  }

  [Symbol.asyncIterator](): this {
    this.#isInLoop = true
    return this
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.return()
  }

  /**
   * Closing the store ends a `for await` loop without an error, because a background loop may have no error handler.
   */
  #takeError(): HearsayError | undefined {
    const error = this.#error
    this.#error = undefined
    return this.#isClosed && this.#isInLoop ? undefined : error
  }

  #end(): void {
    if (this.#isOver) return
    this.#finish()
    this.#release()
    this.left()
  }

  #finish(): void {
    this.#isOver = true
    this.clear()
  }

  #release(): void {
    for (const reader of this.#readers.splice(0)) reader({ done: true, value: undefined })
  }
}
