/**
 * Watches and writes one key. A watch of the key would transfer all of a large map, set or ranking at each change, so
 * the page instead waits for an element event, and then reloads the first elements.
 */

import { useContext, useEffect, useRef, useState } from 'preact/hooks'
import { withPlaceholders } from '../../client/calls/placeholders.ts'
import { partsOf } from '../../client/client-parts.ts'
import type { Elements } from '../../client/store/elements.ts'
import { HearsayError } from '../../core/errors.ts'
import type { Version } from '../../core/model/entry.ts'
import type { CollectionType } from '../../core/model/hidden-key.ts'
import { unixMsFromHlc } from '../../core/model/hybrid-clock.ts'
import { Access, currentCursor, type PageClient, withRetries } from '../parts/use-client.ts'
import { isLarge, type MergedState, useMergedValue } from './merged-value.tsx'

/** The minimum interval between two reads of a large value, ms. */
const PAUSE_MS = 250
/** The maximum interval, ms. Polling is needed because a new expiry causes no element event. */
const QUIET_MS = 5_000

interface Value {
  /** Empty for a large map, set or ranking. */
  readonly value: Uint8Array
  readonly version: Version
  readonly expiresAt?: number | undefined
}

/** `undefined`: still reading. `null`: the key has no value. */
export type CurrentValue = Value | null | undefined

/** `deletion`: the version of the delete that has removed the value. */
type Show = (current: CurrentValue, deletion?: Version) => void

export interface DeletedKey {
  readonly key: string
  readonly value: Uint8Array
  /** Set for a merged value. */
  readonly elements: Elements | undefined
  /** The remaining time to live, ms; `undefined` without an expiry. */
  readonly leftMs: number | undefined
  /** The moment of the deletion on the clock of `performance.now()`. */
  readonly sinceMs: number
}

interface KeyValue {
  readonly current: CurrentValue
  readonly merged: MergedState | null | undefined
  /** Call before a delete, so that the value is kept for Undo. */
  readonly expectDeletion: () => void
}

/**
 * Calls `onDeleted` when a delete by this page takes effect, unless the value is too large for Undo. `onOutcome`
 * receives read errors, and `undefined` when the watch starts.
 */
export function useKeyValue(
  key: string,
  onDeleted: (deleted: DeletedKey) => void,
  onOutcome: (outcome: Outcome | undefined) => void,
): KeyValue {
  const { client } = useContext(Access)
  const [current, setCurrent] = useState<CurrentValue>()
  const fail = (error: HearsayError): void => onOutcome({ kind: 'fail', text: error.message })
  const merged = useMergedValue(key, current, fail)
  const largeType = merged && merged.type !== 'counter' && isLarge(merged) ? merged.type : undefined
  /** Reports the deletion that this page has asked for, with its time in Unix ms. */
  const onGone = useRef<((atMs: number) => void) | undefined>(undefined)
  useEffect(() => {
    if (merged === undefined) return
    return withRetries((signal) => {
      const show: Show = (next, deletion) => {
        if (signal.aborted) return
        // The answer to the deletion may be lost, but not its event.
        if (deletion !== undefined) onGone.current?.(unixMsFromHlc(deletion.time))
        if (next !== undefined) onGone.current = undefined
        setCurrent(next)
      }
      onOutcome(undefined)
      return largeType ? followLarge(client, key, largeType, show, signal) : follow(client, key, show, signal)
    }, fail)
  }, [client, key, merged === undefined, largeType])
  const expectDeletion = (): void => {
    if (!current || largeType !== undefined) return
    const { value, expiresAt } = current
    onGone.current = (atMs) => {
      const leftMs = expiresAt === undefined ? undefined : expiresAt - atMs
      onDeleted({ key, value, elements: merged?.elements, leftMs, sinceMs: performance.now() })
    }
  }
  return { current, merged, expectDeletion }
}

async function follow(client: PageClient, key: string, show: Show, signal: AbortSignal): Promise<void> {
  let isKnown = false
  show(undefined)
  for await (const event of client.watch(withPlaceholders({ key, signal }))) {
    if (event.type === 'put') show(event)
    else if (event.type === 'delete') show(null, event.version)
    else if (event.type === 'reset') show(undefined)
    else if (!isKnown) show(null)
    isKnown = event.type !== 'reset'
  }
}

/** Each watch ends with its first change, so neither a busy value nor a `reset` floods the page. */
async function followLarge(
  client: PageClient,
  key: string,
  type: CollectionType,
  show: Show,
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted) {
    // A token that may read a key may also read every key with that prefix.
    const from = await currentCursor(client, `${key}\0`)
    const { entry } = await partsOf(client).bytes.read(key, false, { signal })
    show(entry?.kind === 'live' ? { ...entry, version: { time: entry.time, origin: entry.origin } } : null)
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MS))
    const watch = client[type](key).watch({ from, signal })
    const timer = setTimeout(() => watch.return(), QUIET_MS)
    for await (const event of watch) if (event.type !== 'ready') break
    clearTimeout(timer)
  }
}

export interface Outcome {
  readonly kind: 'ok' | 'fail'
  readonly text: string
}

interface Writes {
  readonly isBusy: boolean
  readonly outcome: Outcome | undefined
  readonly setOutcome: (outcome: Outcome | undefined) => void
  /** `done` is the success message. Does nothing while another write is in flight. */
  readonly write: (act: () => Promise<unknown>, done?: string) => Promise<void>
}

/** Runs one write at a time, and keeps the latest outcome for display. */
export function useWrites(onWritten: () => void): Writes {
  const [isBusy, setBusy] = useState(false)
  const [outcome, setOutcome] = useState<Outcome>()
  const write = async (act: () => Promise<unknown>, done?: string): Promise<void> => {
    if (isBusy) return
    setBusy(true)
    try {
      await act()
      setOutcome(done === undefined ? undefined : { kind: 'ok', text: done })
      onWritten()
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error
      const isChanged = error.code === 'ERR_VERSION_CHANGED'
      setOutcome({
        kind: 'fail',
        text: isChanged ? 'Another client has changed this key. Nothing was written.' : error.message,
      })
    } finally {
      setBusy(false)
    }
  }
  return { isBusy, outcome, setOutcome, write }
}
