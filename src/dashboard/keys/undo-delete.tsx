/**
 * Restores the key that this page deleted last, with its expiry. If the key has been written since,
 * the user must confirm overwriting it.
 */

import type { JSX } from 'preact'
import { useContext, useEffect, useRef, useState } from 'preact/hooks'
import { withPlaceholders } from '../../client/calls/placeholders.ts'
import { replacement } from '../../client/store/elements.ts'
import { isSameWrite, type Version } from '../../core/model/entry.ts'
import { SafeText } from '../parts/table.tsx'
import { Access } from '../parts/use-client.ts'
import { ttlUntil } from './draft.ts'
import type { KeyValue } from './key-value.ts'
import { useWrites } from './use-key-value.ts'

export interface DeletedKey {
  readonly key: string
  readonly held: KeyValue
  /** False if the answer to the delete was lost. */
  readonly isCertain: boolean
}

type Phase = 'deleted' | 'uncertain' | 'overwritten' | 'expired' | 'restored'

const WORDS: Readonly<Record<Phase, string>> = {
  deleted: 'was deleted.',
  uncertain: 'may have been deleted.',
  overwritten: 'has got a new value in the meantime.',
  expired: 'would have expired by now.',
  restored: 'was restored.',
}

export function UndoDelete({
  deleted: { key, held, isCertain },
  onWritten,
  onClose,
}: {
  readonly deleted: DeletedKey
  readonly onWritten: () => void
  readonly onClose: () => void
}): JSX.Element {
  const { client } = useContext(Access)
  const [phase, setPhase] = useState<Phase>(isCertain ? 'deleted' : 'uncertain')
  const { isBusy, outcome, write } = useWrites(onWritten)
  /** The newer version about which the user has been warned. */
  const seen = useRef<Version | null>(null)
  const main = useRef<HTMLButtonElement>(null)
  // The Delete button had the focus, and is now disabled.
  useEffect(() => main.current?.focus({ preventScroll: true }), [])
  const undo = async (): Promise<undefined> => {
    const { value, expiresAt, merged } = held
    const current = (await client.getEntry(key, withPlaceholders()))?.version ?? null
    if (current !== null && !isSameWrite(current, seen.current)) {
      seen.current = current
      setPhase('overwritten')
      return
    }
    const ttl = expiresAt === undefined ? undefined : await ttlUntil(client, key, expiresAt)
    if (ttl !== undefined && ttl < 1) {
      setPhase('expired')
      return
    }
    if (merged === undefined) await client.put(key, value, { ifVersion: current, ttl })
    else for (const batch of replacement(key, merged.elements, { ifVersion: current, ttl })) await client.batch(batch)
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
        <button type="button" ref={main} onClick={isOver ? onClose : () => write('restore it', undo)}>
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
