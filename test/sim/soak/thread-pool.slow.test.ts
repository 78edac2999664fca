/** The pool reuses its threads, and reports each way in which one can fail. */

import { describe, expect, it } from 'vitest'
import { ThreadPool } from '../../../sim/soak/thread-pool.ts'

const FILE = new URL('./answering-thread.js', import.meta.url)

describe('a pool of threads', () => {
  it('reuses a thread until it has served the maximum number of requests', async () => {
    const pool = new ThreadPool<string, number>(FILE, 2)
    const first = await pool.ask('answer')
    expect(await pool.ask('answer')).toBe(first)
    expect(await pool.ask('answer')).not.toBe(first)
  })

  it('serves concurrent requests on different threads', async () => {
    const pool = new ThreadPool<string, number>(FILE)
    const [first, second] = await Promise.all([pool.ask('answer'), pool.ask('answer')])
    expect(second).not.toBe(first)
  })

  it.each([
    ['throw', 'as ordered'],
    ['exit', 'exit code 3'],
  ])('reports a thread that ends by %s, and replaces it', async (order, message) => {
    const pool = new ThreadPool<string, number>(FILE)
    const failed = await pool.ask('answer')
    await expect(pool.ask(order)).rejects.toThrow(message)
    expect(await pool.ask('answer')).not.toBe(failed)
  })

  it('abandons a thread when the signal aborts', async () => {
    const patience = new AbortController()
    const answer = new ThreadPool<string, number>(FILE).ask('hang', patience.signal)
    patience.abort()
    await expect(answer).rejects.toThrow('aborted')
  })
})
