/**
 * Brings back the key that this page has deleted last, with the life that it had left. If the key has a new value by
 * then, the reader decides between the two.
 */

import type { JSX } from 'preact'
import { useContext, useEffect, useRef, useState } from 'preact/hooks'
import { replacement } from '../../client/store/elements.ts'
import { isSameWrite, type Version } from '../../core/model/entry.ts'
import { Shown } from '../parts/table.tsx'
import { Access } from '../parts/use-client.ts'
import { type DeletedKey, useWrites } from './use-key-value.ts'

type Phase = 'deleted' | 'overwritten' | 'expired' | 'restored'

const WORDS: Readonly<Record<Phase, string>> = {
  deleted: 'is deleted.',
  overwritten: 'has a new value in the meantime.',
  expired: 'would have expired by now.',
  restored: 'is back.',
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
  /** The new value that the reader knows of. */
  const seen = useRef<Version | null>(null)
  const main = useRef<HTMLButtonElement>(null)
  // The button that had the focus is disabled with the value.
  useEffect(() => main.current?.focus({ preventScroll: true }), [])
  const undo = async (): Promise<void> => {
    const present = (await client.getEntry(key))?.version ?? null
    if (present !== null && !isSameWrite(present, seen.current)) {
      seen.current = present
      setPhase('overwritten')
      return
    }
    const ttl = leftMs === undefined ? undefined : Math.round(leftMs - (performance.now() - sinceMs))
    if (ttl !== undefined && ttl < 1) {
      setPhase('expired')
      return
    }
    if (elements === undefined) await client.put(key, value, { ifVersion: present, ttl })
    else for (const batch of replacement(key, elements, { ifVersion: present, ttl })) await client.batch(batch)
    setPhase('restored')
  }
  const isOver = phase === 'restored' || phase === 'expired'
  return (
    <div class="undo notice">
      <p role="status">
        <strong>
          <Shown text={key} />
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
