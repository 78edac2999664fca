/**
 * A pool of reusable worker threads. A new thread must load the code and V8 must optimize it, which takes longer than
 * several runs. Idle threads are therefore kept for later requests, but do not keep the process alive.
 */

import { once } from 'node:events'
import { Worker } from 'node:worker_threads'

/** A run allocates much short-lived memory. A large young generation saves the garbage collector work. */
const RESOURCE_LIMITS = { maxYoungGenerationSizeMb: 48 }

interface Thread {
  readonly worker: Worker
  ordersServed: number
}

export class ThreadPool<Order, Answer> {
  readonly #file: URL
  readonly #ordersPerThreadMax: number
  readonly #idle: Thread[] = []

  /**
   * The module in `file` must answer each message with one message. A thread is replaced after `ordersPerThreadMax`
   * requests, which bounds any memory that they leak.
   */
  constructor(file: URL, ordersPerThreadMax: number = Number.POSITIVE_INFINITY) {
    this.#file = file
    this.#ordersPerThreadMax = ordersPerThreadMax
  }

  /** Starts a thread if none is idle. Rejects and ends the thread if it fails, or if `signal` aborts first. */
  async ask(order: Order, signal?: AbortSignal): Promise<Answer> {
    const thread = this.#idle.pop() ?? this.#start()
    thread.worker.ref()
    try {
      const answer = await answerOf<Answer>(thread.worker, order, signal)
      await this.#release(thread)
      return answer
    } catch (error) {
      await thread.worker.terminate()
      throw error
    }
  }

  #start(): Thread {
    return { worker: new Worker(this.#file, { resourceLimits: RESOURCE_LIMITS }), ordersServed: 0 }
  }

  async #release(thread: Thread): Promise<void> {
    thread.ordersServed++
    if (thread.ordersServed >= this.#ordersPerThreadMax) {
      await thread.worker.terminate()
      return
    }
    thread.worker.unref()
    this.#idle.push(thread)
  }
}

async function answerOf<Answer>(worker: Worker, order: unknown, signal: AbortSignal | undefined): Promise<Answer> {
  const done = new AbortController()
  const exit = once(worker, 'exit', { signal: done.signal }).then(([code]) => {
    throw new Error(`a worker thread stopped unexpectedly, with exit code ${code}`)
  })
  try {
    const message = once(worker, 'message', signal === undefined ? {} : { signal })
    worker.postMessage(order)
    const [answer] = await Promise.race([message, exit])
    return answer
  } finally {
    done.abort()
  }
}
