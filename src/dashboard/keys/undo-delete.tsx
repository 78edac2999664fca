/**
 * Restores the key that this page deleted last, with its remaining time to live. If the key has been written since,
 * the user must confirm overwriting it.
 */

import type { JSX } from 'preact'
import { useContext, useEffect, useRef, useState } from 'preact/hooks'
import { withPlaceholders } from '../../client/calls/placeholders.ts'
import { replacement } from '../../client/store/elements.ts'
import { isSameWrite, type Version } from '../../core/model/entry.ts'
import { SafeText } from '../parts/table.tsx'
import { Access } from '../parts/use-client.ts'
import { type DeletedKey, useWrites } from './use-key-value.ts'

type Phase = 'deleted' | 'overwritten' | 'expired' | 'restored'

const WORDS: Readonly<Record<Phase, string>> = {
  deleted: 'is deleted.',
  overwritten: 'has a new value in the meantime.',
  expired: 'would have expired by now.',
  restored: 'is restored.',
}

export function UndoDelete({
  deleted: { key, value, elements, leftMs, sinceMs },
  onWritten,
  onClose,
}: {
  readonly deleted: DeletedKey
  readonly onWritten: () => void
  readonly onClose: () => void
}): JSX.Element {
  const { client } = useContext(Access)
  const [phase, setPhase] = useState<Phase>('deleted')
  const { isBusy, outcome, write } = useWrites(onWritten)
  /** The newer version about which the user has been warned. */
  const seen = useRef<Version | null>(null)
  const main = useRef<HTMLButtonElement>(null)
  // The Delete button had the focus, and is now disabled.
  useEffect(() => main.current?.focus({ preventScroll: true }), [])
  const undo = async (): Promise<void> => {
    const current = (await client.getEntry(key, withPlaceholders()))?.version ?? null
    if (current !== null && !isSameWrite(current, seen.current)) {
      seen.current = current
      setPhase('overwritten')
      return
    }
    const ttl = leftMs === undefined ? undefined : Math.round(leftMs - (performance.now() - sinceMs))
    if (ttl !== undefined && ttl < 1) {
      setPhase('expired')
      return
    }
    if (elements === undefined) await client.put(key, value, { ifVersion: current, ttl })
    else for (const batch of replacement(key, elements, { ifVersion: current, ttl })) await client.batch(batch)
    setPhase('restored')
  }
  const isOver = phase === 'restored' || phase === 'expired'
  return (
    <div class="undo notice">
      <p role="status">
        <strong>
          <SafeText text={key} />
        </strong>{' '}
        {isBusy ? 'is being restored.' : WORDS[phase]} {outcome?.text}
      </p>
      <p class="buttons">
        <button type="button" ref={main} onClick={isOver ? onClose : () => write(undo)}>
          {isOver ? 'Close' : phase === 'overwritten' ? 'Replace it with the deleted value' : 'Undo'}
        </button>
        {!isOver && (
          <button type="button" onClick={onClose}>
            Close
          </button>
        )}
      </p>
    </div>
  )
}
