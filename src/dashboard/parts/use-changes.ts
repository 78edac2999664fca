/** The latest changes of keys, for the views that show them as they happen. */

import { useContext, useEffect, useRef, useState } from 'preact/hooks'
import { withPlaceholders } from '../../client/calls/placeholders.ts'
import type { WatchEvent } from '../../client/store/store.ts'
import { HearsayError } from '../../core/errors.ts'
import { readablePrefixes } from './identity.ts'
import { Access } from './use-client.ts'

export type Change = Extract<WatchEvent<Uint8Array>, { type: 'put' | 'delete' }>

/** The number of changes kept for display. */
const SHOWN_MAX = 100
/** Time between two updates of the page, whatever the number of changes, ms. */
const SHOW_EVERY_MS = 250
/**
 * The maximum number of changes read between two renders. Beyond it, backpressure makes the node coalesce the changes
 * of each key, so an open dashboard costs a busy cluster little.
 */
const READ_MAX = 250
/** The rate is the mean of this many intervals. With only one, a slow but steady writer would often show as 0. */
const RATE_INTERVALS = 8
/** The delay before a watch is retried. */
const RETRY_MS = 1_000

interface LatestChanges {
  /** The newest first. */
  readonly changes: readonly Change[]
  /** Changes per second, formatted for display. */
  readonly rate: string
  /** The error that ended the watch, if any. */
  readonly failure: HearsayError | undefined
}

/** The latest readable changes, also those under earlier prefixes, and their rate. `isPaused` freezes only the list. */
export function useChanges(prefix: string, isPaused: boolean): LatestChanges {
  const { client, rights } = useContext(Access)
  const [changes, setChanges] = useState<readonly Change[]>([])
  const [rate, setRate] = useState('0')
  const [failure, setFailure] = useState<HearsayError>()
  const waiting = useRef({ changes: [] as Change[], count: 0, rendered: Promise.withResolvers<void>() })
  useEffect(() => {
    const follow = async (readable: string, signal: AbortSignal): Promise<void> => {
      const { current } = waiting
      for await (const event of client.watch(withPlaceholders({ prefix: readable, changesOnly: true, signal }))) {
        if (event.type !== 'put' && event.type !== 'delete') continue
        current.count++
        current.changes.push(event)
        if (current.changes.length > 2 * SHOWN_MAX) current.changes.splice(0, SHOWN_MAX)
        if (current.count >= READ_MAX) await current.rendered.promise
      }
    }
    setFailure(undefined)
    const stop = new AbortController()
    for (const readable of readablePrefixes(rights, prefix))
      void withRetries(() => follow(readable, stop.signal), stop.signal, setFailure)
    return () => stop.abort()
  }, [client, prefix])
  useEffect(() => {
    let sinceMs = performance.now()
    let rates: readonly number[] = []
    const timer = setInterval(() => {
      const { current } = waiting
      const nowMs = performance.now()
      rates = [...rates, (current.count * 1_000) / (nowMs - sinceMs)].slice(-RATE_INTERVALS)
      const perSecond = Math.round(rates.reduce((sum, each) => sum + each) / rates.length)
      setRate(`${current.count < READ_MAX ? '' : 'more than '}${perSecond.toLocaleString('en-US')}`)
      sinceMs = nowMs
      current.count = 0
      current.rendered.resolve()
      current.rendered = Promise.withResolvers()
      if (isPaused || current.changes.length === 0) return
      const fresh = current.changes.splice(0).reverse()
      setChanges((former) => [...fresh, ...former].slice(0, SHOWN_MAX))
    }, SHOW_EVERY_MS)
    return () => clearInterval(timer)
  }, [isPaused])
  return { changes, rate, failure }
}

/** Repeats `attempt` after retryable errors until the signal is aborted, and calls `fail` after any other. */
async function withRetries(
  attempt: () => Promise<void>,
  signal: AbortSignal,
  fail: (error: HearsayError) => void,
): Promise<void> {
  while (!signal.aborted) {
    try {
      return await attempt()
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error
      if (!error.retryable) return signal.aborted ? undefined : fail(error)
    }
    await new Promise((resolve) => setTimeout(resolve, RETRY_MS))
  }
}
