/** The latest changes of keys, for the views that show them as they happen. */

import { useContext, useEffect, useRef, useState } from 'preact/hooks'
import { withPlaceholders } from '../../client/calls/placeholders.ts'
import type { WatchEvent } from '../../client/store/store.ts'
import { Access, currentCursor, withRetries } from './use-client.ts'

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

interface LatestChanges {
  /** The newest first. */
  readonly changes: readonly Change[]
  /** Changes per second, formatted for display. */
  readonly rate: string
  /** The error that ended the watch, if any. */
  readonly failure: string | undefined
}

/** The latest changes, including those under earlier prefixes, and their rate. `isPaused` freezes only the list. */
export function useChanges(prefix: string, isPaused: boolean): LatestChanges {
  const { client } = useContext(Access)
  const [changes, setChanges] = useState<readonly Change[]>([])
  const [rate, setRate] = useState('0')
  const [failure, setFailure] = useState<string>()
  const waiting = useRef<{ changes: Change[]; count: number; resume: () => void }>({
    changes: [],
    count: 0,
    resume: () => {},
  })
  useEffect(() => {
    const follow = async (signal: AbortSignal): Promise<void> => {
      const { current } = waiting
      const from = await currentCursor(client, prefix || 'a')
      for await (const event of client.watch(withPlaceholders({ prefix, from, signal }))) {
        if (event.type !== 'put' && event.type !== 'delete') continue
        current.count++
        current.changes.push(event)
        if (current.changes.length > 2 * SHOWN_MAX) current.changes.splice(0, SHOWN_MAX)
        if (current.count < READ_MAX) continue
        await new Promise<void>((resolve) => {
          current.resume = resolve
        })
      }
    }
    return withRetries(follow, (error) => setFailure(error.message))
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
      current.resume()
      if (isPaused || current.changes.length === 0) return
      const fresh = current.changes.splice(0).reverse()
      setChanges((former) => [...fresh, ...former].slice(0, SHOWN_MAX))
    }, SHOW_EVERY_MS)
    return () => clearInterval(timer)
  }, [isPaused])
  return { changes, rate, failure }
}
