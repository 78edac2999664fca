/** Follows one key, and runs the writes of the page. */

import { useContext, useState } from 'preact/hooks'
import { HearsayError } from '../../core/errors.ts'
import { failureWords } from '../parts/failure-words.ts'
import { Access, useNodeRead } from '../parts/use-client.ts'
import type { Polled } from '../parts/use-polled.ts'
import { type KeyValue, readKey } from './key-value.ts'

const EVERY_MS = 500

interface Reading {
  readonly held: KeyValue | null
  /** When the read began, on the clock of `performance.now()`. */
  readonly begunMs: number
}

interface FollowedKey {
  /** `undefined`: not read yet. `null`: the key has no value. */
  readonly current: KeyValue | null | undefined
  readonly polled: Polled<unknown>
  /** Reads the key now, and shows the result. */
  readonly reread: () => Promise<KeyValue | null>
}

export function useKeyValue(key: string, writes: number): FollowedKey {
  const { client } = useContext(Access)
  const read = async (former: Reading | undefined): Promise<Reading> => {
    const begunMs = performance.now()
    return { held: await readKey(client, key, former?.held), begunMs }
  }
  const polled = useNodeRead<Reading>(({ former }) => read(former), {
    everyMs: EVERY_MS,
    question: [key],
    wake: writes,
    isCostly: true,
  })
  const [requested, setRequested] = useState<Reading>()
  const latest = (requested?.begunMs ?? 0) > (polled.answer?.begunMs ?? 0) ? requested : polled.answer
  const reread = async (): Promise<KeyValue | null> => {
    const reading = await read(latest)
    setRequested(reading)
    return reading.held
  }
  return { current: latest?.held, polled, reread }
}

export interface Outcome {
  readonly kind: 'ok' | 'fail'
  readonly text: string
}

interface Writes {
  readonly isBusy: boolean
  readonly outcome: Outcome | undefined
  readonly setOutcome: (outcome: Outcome | undefined) => void
  /** `doing` completes "Could not …", and `act` may return a message. Does nothing while another write is in flight. */
  readonly write: (doing: string, act: () => Promise<string | undefined>) => Promise<void>
}

/** Runs one write at a time, and keeps the latest outcome for display. */
export function useWrites(onWritten: () => void): Writes {
  const [isBusy, setBusy] = useState(false)
  const [outcome, setOutcome] = useState<Outcome>()
  const write: Writes['write'] = async (doing, act) => {
    if (isBusy) return
    setBusy(true)
    setOutcome(undefined)
    try {
      const text = await act()
      if (text !== undefined) setOutcome({ kind: 'ok', text })
      onWritten()
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error
      setOutcome({ kind: 'fail', text: failureWords(doing, error) })
    } finally {
      setBusy(false)
    }
  }
  return { isBusy, outcome, setOutcome, write }
}
