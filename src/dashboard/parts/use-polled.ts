/**
 * Keeps what the page shows current, by reading it again and again. A watch could not do that, because it omits touches
 * and transfers whole values. Invariant: an answer is shown only for the question that it answers, and is marked once
 * it is old.
 */

import { type Context, createContext } from 'preact'
import { useContext, useEffect, useMemo, useState } from 'preact/hooks'
import { HearsayError } from '../../core/errors.ts'

export interface Polled<T> {
  /** The latest answer, which a failure keeps. */
  readonly answer?: T | undefined
  /** When the answer arrived, Unix ms. */
  readonly atMs?: number | undefined
  /** The error of the latest read. */
  readonly failure?: HearsayError | undefined
  /** No answer has arrived for a while. The page keeps waiting, because the network may only be slow. */
  readonly isOverdue?: boolean | undefined
}

export interface Reading<T> {
  readonly signal: AbortSignal
  readonly former: T | undefined
  /** Shows a part of the first answer. */
  readonly progress: (part: T) => void
}

export interface PollOptions {
  /** The minimum pause between two reads. */
  readonly everyMs: number
  /** When one of these changes, the answer is discarded. */
  readonly question: readonly unknown[]
  /** When this changes, the next read starts immediately. */
  readonly wake?: unknown
  /** The read costs the node more as its store grows, so the pause grows with the time that it takes. */
  readonly isCostly?: boolean
}

/** `undefined`: there is nothing to ask. */
export type Read<T> = ((reading: Reading<T>) => Promise<T>) | undefined

/** False within a hidden tab of the page, which does not poll. */
export const IsShown: Context<boolean> = createContext(true)

const OVERDUE_MS = 8_000
/** When the user returns to a view, its first read has this long before the former answer is marked. */
const RETURN_MS = 1_000
/** The pause after a costly read, as a multiple of its duration. */
const COSTLY_PAUSE_FACTOR = 10

export function usePolled<T>(read: Read<T>, { everyMs, question, wake, isCostly }: PollOptions): Polled<T> {
  const isShown = useContext(IsShown)
  const isActive = useIsVisible() && isShown && read !== undefined
  const held = useMemo<{ state: Polled<T> }>(() => ({ state: {} }), question)
  const [, render] = useState<Polled<T>>()
  useEffect(() => {
    if (!isActive) return
    const stop = new AbortController()
    const { signal } = stop
    const show = (state: Polled<T>): void => {
      if (signal.aborted) return
      held.state = state
      render(state)
    }
    const markOverdue = (): void => show({ ...held.state, isOverdue: true })
    const ageMs = Date.now() - (held.state.atMs ?? Date.now())
    let overdue = setTimeout(markOverdue, Math.max(RETURN_MS, OVERDUE_MS - ageMs))
    let next: ReturnType<typeof setTimeout> | undefined
    const progress = (part: T): void => {
      if (held.state.atMs === undefined) show({ answer: part })
    }
    /** Returns the pause before the next read. */
    const readOnce = async (): Promise<number> => {
      const begunMs = performance.now()
      try {
        show({ answer: await read({ signal, former: held.state.answer, progress }), atMs: Date.now() })
      } catch (error) {
        if (!(error instanceof HearsayError)) throw error
        show({ ...held.state, failure: error })
        return everyMs
      }
      clearTimeout(overdue)
      overdue = setTimeout(markOverdue, Math.max(OVERDUE_MS, 2 * everyMs))
      return Math.max(everyMs, isCostly ? COSTLY_PAUSE_FACTOR * (performance.now() - begunMs) : 0)
    }
    const poll = async (): Promise<void> => {
      const pauseMs = await readOnce()
      if (!signal.aborted) next = setTimeout(poll, pauseMs)
    }
    void poll()
    return () => {
      stop.abort()
      clearTimeout(overdue)
      clearTimeout(next)
    }
  }, [held, wake, isActive])
  return held.state
}

function useIsVisible(): boolean {
  const [isVisible, setVisible] = useState(!document.hidden)
  useEffect(() => {
    const update = (): void => setVisible(!document.hidden)
    update()
    document.addEventListener('visibilitychange', update)
    return () => document.removeEventListener('visibilitychange', update)
  }, [])
  return isVisible
}

export function isOld({ failure, isOverdue }: Polled<unknown>): boolean {
  return failure !== undefined || isOverdue === true
}
