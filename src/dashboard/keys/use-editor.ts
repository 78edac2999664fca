/**
 * The state of the form for one key, and what its buttons do. A change applies only to the value that the form shows.
 * If another client has written meanwhile, the form keeps the edit, and the user decides.
 */

import { useContext, useMemo, useRef, useState } from 'preact/hooks'
import { mayWrite } from '../../access/rights.ts'
import { HearsayError } from '../../core/errors.ts'
import { localMoment } from '../../diagnosis/words.ts'
import { Access } from '../parts/use-client.ts'
import type { Polled } from '../parts/use-polled.ts'
import { type ValueForm, withForm } from '../parts/value-text.ts'
import { conflictOf, type Draft, draftOf, isAsShown, saveDraft, withCurrentElements } from './draft.ts'
import { isLarge, type KeyValue } from './key-value.ts'
import type { DeletedKey } from './undo-delete.tsx'
import { type Outcome, useKeyValue, useWrites } from './use-key-value.ts'

export interface EditorProps {
  readonly name: string
  /** The unsaved edits of all keys. */
  readonly drafts: Map<string, Draft>
  /** The key is read again immediately when this rises. */
  readonly writes: number
  readonly onWritten: () => void
  readonly onDeleted: (deleted: DeletedKey) => void
}

export interface Editor {
  /** `undefined`: not read yet. `null`: the key has no value. */
  readonly current: KeyValue | null | undefined
  readonly polled: Polled<unknown>
  /** The unsaved edit, or else the current value. */
  readonly shown: Draft
  readonly hasDraft: boolean
  readonly conflict: ReturnType<typeof conflictOf>
  readonly isWritable: boolean
  readonly isBusy: boolean
  readonly outcome: Outcome | undefined
  readonly field: { current: HTMLTextAreaElement | null }
  readonly edit: (change: Partial<Draft>) => void
  readonly showAs: (form: ValueForm) => void
  readonly discard: () => void
  readonly save: () => void
  /** Saves in spite of the conflict that the form shows. */
  readonly overwrite: () => void
  readonly remove: () => void
}

export function useEditor({ name, drafts, writes, onWritten, onDeleted }: EditorProps): Editor {
  const { client, rights } = useContext(Access)
  const { isBusy, outcome, setOutcome, write } = useWrites(onWritten)
  const { current, polled, reread } = useKeyValue(name, writes)
  const held = current ?? null
  const [draft, showDraft] = useState(drafts.get(name))
  const [form, setForm] = useState<ValueForm>()
  const field = useRef<HTMLTextAreaElement>(null)
  const unedited = useMemo(() => draftOf(held, form), [held?.value, form])
  const shown = draft === undefined ? { ...unedited, base: held } : withCurrentElements(draft, held)
  const setDraft = (next: Draft | undefined): void => {
    if (next === undefined) drafts.delete(name)
    else drafts.set(name, next)
    showDraft(next)
  }
  const edit = (change: Partial<Draft>): void => {
    setOutcome(undefined)
    setDraft({ ...shown, ...change })
  }
  const showAs = (next: ValueForm): void => {
    const value = draft && shown.value && withForm(shown.value, next)
    if (typeof value === 'string') {
      setOutcome({ kind: 'fail', text: value })
      return
    }
    setForm(next)
    if (value !== undefined) edit({ value })
  }
  /** Moves the focus to the text field, because the clicked button is about to disappear. */
  const focusField = (): void => void requestAnimationFrame(() => field.current?.focus())
  const discard = (): void => {
    setOutcome(undefined)
    setDraft(undefined)
    focusField()
  }
  /** A node checks only the version, which a touch does not change. So the key is read again just before the write. */
  const readExpected = async (isExpected: (fresh: KeyValue | null) => boolean): Promise<KeyValue | null> => {
    const fresh = await reread()
    if (isExpected(fresh)) return fresh
    throw new HearsayError('ERR_VERSION_CHANGED', 'the key has changed')
  }
  const showWritten = async (): Promise<void> => {
    // The write has succeeded even if this read fails, which the next poll then reports.
    await Promise.allSettled([reread()])
    setDraft(undefined)
  }
  const saveIf = (isExpected: (fresh: KeyValue | null) => boolean): void =>
    void write('save this key', async () => {
      const isWritten = await saveDraft(client, name, shown, await readExpected(isExpected))
      await showWritten()
      return isWritten ? `Saved at ${localMoment(Date.now(), Date.now())}.` : 'There was no change to save.'
    })
  const save = (): void => saveIf((fresh) => conflictOf(shown, fresh) === undefined)
  const overwrite = (): void => {
    saveIf((fresh) => isAsShown(held, fresh))
    focusField()
  }
  const remove = (): void =>
    void write('delete this key', async () => {
      // The user has confirmed the delete only if the value was shown as too large for Undo.
      const isAllowed = (fresh: KeyValue): boolean => !isLarge(fresh) || (held !== null && isLarge(held))
      const deleted = await readExpected((fresh) => fresh !== null && isAsShown(held, fresh) && isAllowed(fresh))
      if (deleted === null) return undefined
      const offerUndo = (isCertain: boolean): void => {
        if (!isLarge(deleted)) onDeleted({ key: name, held: deleted, isCertain })
      }
      await client.delete(name, { ifVersion: deleted.version }).catch((error: unknown) => {
        if (error instanceof HearsayError && error.maybeApplied) offerUndo(false)
        throw error
      })
      offerUndo(true)
      await showWritten()
      return undefined
    })
  // A poll may see our own write before its reply arrives, and that is no conflict.
  const conflict = isBusy || current === undefined ? undefined : conflictOf(shown, current)
  const state = { current, polled, shown, hasDraft: draft !== undefined, conflict, isBusy, outcome, field }
  return { ...state, isWritable: mayWrite(rights, name), edit, showAs, discard, save, overwrite, remove }
}
