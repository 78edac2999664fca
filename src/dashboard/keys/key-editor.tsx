/**
 * One key: its live value, version, author and expiry, and a form that changes it. A change applies only to the version
 * that the form shows. If another client has written meanwhile, the form says so and keeps the text.
 */

import type { JSX } from 'preact'
import { useContext, useEffect, useRef, useState } from 'preact/hooks'
import { toMs } from '../../client/calls/time-span.ts'
import { changesType, mergedTypeAt, typeChangeWords } from '../../client/merged-type.ts'
import { invalidArgument } from '../../core/errors.ts'
import { isSameWrite, type Version } from '../../core/model/entry.ts'
import { unixMsFromHlc } from '../../core/model/hybrid-clock.ts'
import { nameOf } from '../../core/model/origin.ts'
import { count, duration } from '../../diagnosis/words.ts'
import { Fact, SafeText } from '../parts/table.tsx'
import { Timestamp } from '../parts/timestamp.tsx'
import { Access, type PageClient } from '../parts/use-client.ts'
import { formOf, preview, toEdited, toSaved, type ValueForm } from '../parts/value-text.ts'
import { KeyComparison } from './key-comparison.tsx'
import { ElementTable, isLarge, mergedWords } from './merged-value.tsx'
import { type CurrentValue, type DeletedKey, type Outcome, useKeyValue, useWrites } from './use-key-value.ts'

const TTL_MS_MAX = 10 * 365 * 86_400_000
/** Browsers need seconds for a field with more text. */
const EDITED_BYTES_MAX = 128 * 1024

interface Draft {
  readonly text: string
  readonly form: ValueForm
  /** The expiry, as typed. */
  readonly ttl: string
  /** The version that the change replaces; `null`: the key had no value. */
  readonly base: Version | null
}

/** Unsaved edits by key. They survive navigation, and the browser asks for confirmation before it closes the page. */
const drafts = new Map<string, Draft>()
globalThis.addEventListener?.('beforeunload', (event) => drafts.size > 0 && event.preventDefault())

interface KeyEditorProps {
  readonly name: string
  readonly onWritten: () => void
  readonly onDeleted: (deleted: DeletedKey) => void
}

/** The unsaved edit of a key, or else its current value as text. */
function useDraft(name: string, current: CurrentValue) {
  const [draft, showDraft] = useState(drafts.get(name))
  const setDraft = (next: Draft | undefined): void => {
    if (next === undefined) drafts.delete(name)
    else drafts.set(name, next)
    showDraft(next)
  }
  const isLong = draft === undefined && current != null && isLongValue(current.value)
  const form = draft?.form ?? (current && !isLong ? formOf(current.value) : 'json')
  const text = draft?.text ?? (current && !isLong ? toEdited(current.value, form) : '')
  const shown: Draft = draft ?? { text, form, ttl: '', base: current?.version ?? null }
  return { draft, shown, isLong, setDraft }
}

/** Puts the value of a draft, and returns its version. Throws `ERR_INVALID_ARGUMENT` if that would change the type. */
async function putDraft(client: PageClient, name: string, stored: Uint8Array, { ttl, base }: Draft): Promise<Version> {
  const ttlMs = ttl === '' ? undefined : toMs('the expiry', ttl, TTL_MS_MAX)
  // The page shows a new version before it knows its type.
  const type = await mergedTypeAt(client.admin, name)
  if (changesType(type, stored)) {
    const advice = type === 'counter' ? 'save a whole number below 2^53' : 'change its elements on the command line'
    throw invalidArgument(typeChangeWords(name, type, advice))
  }
  const { time, origin } = await client.put(name, stored, { ifVersion: base, ttl: ttlMs })
  return { time, origin }
}

/** The state of the form, and what its buttons do. */
function useEditor({ name, onWritten, onDeleted }: KeyEditorProps) {
  const { client } = useContext(Access)
  const { isBusy, outcome, setOutcome, write } = useWrites(onWritten)
  const { current, merged, expectDeletion } = useKeyValue(name, onDeleted, setOutcome)
  const { draft, shown, isLong, setDraft } = useDraft(name, current)
  const field = useRef<HTMLTextAreaElement>(null)
  const base = current?.version ?? null
  // The watch event of our own write arrives before its reply, and must not look like a conflict.
  const isOutdated = !isBusy && current !== undefined && !isSameWrite(shown.base, base)
  const edit = (change: Partial<Draft>): void => {
    setOutcome(undefined)
    setDraft({ ...shown, ...change })
  }
  /** Moves the focus to the text field, because the clicked button is about to disappear. */
  const resumeEditing = (next: Draft | undefined): void => {
    setOutcome(undefined)
    setDraft(next)
    requestAnimationFrame(() => field.current?.focus())
  }
  const onSaved = (version: Version): void => {
    // The user may have kept typing while the write was in flight.
    const latest = drafts.get(name)
    setDraft(latest === draft ? undefined : latest && { ...latest, base: version })
  }
  const save = (event: Event): void => {
    event.preventDefault()
    const original = current && !isLongValue(current.value) ? current.value : undefined
    const stored = toSaved(shown.text, shown.form, original)
    if (typeof stored === 'string') setOutcome({ kind: 'fail', text: stored })
    else void write(() => putDraft(client, name, stored, shown).then(onSaved), 'Saved.')
  }
  const remove = (): void => {
    expectDeletion()
    void write(() => client.delete(name, { ifVersion: base }).then(() => setDraft(undefined)))
  }
  const change = (form: ValueForm): void =>
    edit({ form, text: draft === undefined && current ? toEdited(current.value, form) : shown.text })
  const replace = (text: string): void => resumeEditing({ ...shown, text, base })
  const state = { ...shown, current, merged, isBusy, outcome, isLong, isOutdated, hasDraft: draft !== undefined, field }
  return { ...state, edit, change, replace, discard: () => resumeEditing(undefined), save, remove }
}

type Editor = ReturnType<typeof useEditor>

export function KeyEditor(props: KeyEditorProps): JSX.Element {
  const { name } = props
  const editor = useEditor(props)
  const { current, merged } = editor
  const heading = useRef<HTMLHeadingElement>(null)
  // On a narrow screen the key takes the place of the list.
  useEffect(() => heading.current?.focus({ preventScroll: true }), [])
  return (
    <>
      <h2 ref={heading} tabIndex={-1}>
        <SafeText text={name} />
      </h2>
      {/* The facts and the form appear together. */}
      {merged === undefined && editor.outcome !== undefined ? (
        <Status outcome={editor.outcome} />
      ) : (
        <Facts {...editor} />
      )}
      {(merged === null || merged?.type === 'counter') && <ValueEditor {...editor} />}
      {merged && merged.type !== 'counter' && (
        <>
          <ElementTable {...merged} />
          {editor.hasDraft && (
            <div role="alert" class="notice warn">
              <p>Another client has made this key a {merged.type}, which cannot be edited as text. Your text was:</p>
              <pre>{editor.text}</pre>
              <button type="button" onClick={editor.discard}>
                Discard changes
              </button>
            </div>
          )}
          <p class="buttons">
            <button type="button" aria-disabled={editor.isBusy} disabled={!current} onClick={editor.remove}>
              {isLarge(merged) ? 'Delete permanently' : 'Delete'}
            </button>
            {isLarge(merged) && <span class="quiet">This value is too large for Undo.</span>}
          </p>
          <Status outcome={editor.outcome} />
        </>
      )}
      {/* Each node would send the whole value. */}
      {!(merged && isLarge(merged)) && <KeyComparison name={name} version={current?.version} />}
    </>
  )
}

/** The form that changes a plain value or a counter. */
function ValueEditor(editor: Editor): JSX.Element {
  const { current, isBusy, isLong, isOutdated } = editor
  return (
    <form onSubmit={editor.save}>
      {isLong && current ? (
        <LongValue value={current.value} onReplace={() => editor.replace('')} />
      ) : (
        <ValueField {...editor} />
      )}
      {isOutdated && <NewerValue {...editor} />}
      <p class="line">
        <label for="ttl">Expires in</label>
        <input
          id="ttl"
          size={8}
          placeholder="never"
          disabled={isLong || current === undefined}
          value={editor.ttl}
          onInput={({ currentTarget }) => editor.edit({ ttl: currentTarget.value.trim() })}
        />
        <span class="quiet">such as 30s, 10m or 7d</span>
      </p>
      <p class="buttons">
        <button
          type="submit"
          class="main"
          aria-disabled={isBusy}
          disabled={current === undefined || isOutdated || isLong}
        >
          Save
        </button>
        {editor.hasDraft && (
          <button type="button" onClick={editor.discard}>
            Discard changes
          </button>
        )}
        <button type="button" aria-disabled={isBusy} disabled={!current || isOutdated} onClick={editor.remove}>
          Delete
        </button>
      </p>
      <Status outcome={editor.outcome} />
    </form>
  )
}

function Status({ outcome }: { readonly outcome: Outcome | undefined }): JSX.Element {
  return (
    <p role="status" class={outcome?.kind === 'fail' ? 'notice fail' : ''}>
      {outcome?.text}
    </p>
  )
}

function isLongValue({ length }: Uint8Array): boolean {
  return length > EDITED_BYTES_MAX
}

function readable(value: Uint8Array): string {
  return isLongValue(value) ? preview(value) : toEdited(value, formOf(value))
}

/** Lets the user resolve a conflict between their edit and another client's write. */
function NewerValue({ current, text, discard, replace }: Editor): JSX.Element {
  return (
    <div role="alert" class="notice warn">
      <p>Another client has changed this key since you started editing. The value is now:</p>
      <pre>{current ? readable(current.value) : '(no value)'}</pre>
      <p class="buttons">
        <button type="button" onClick={discard}>
          Use the new value
        </button>
        <button type="button" onClick={() => replace(text)}>
          Overwrite it with my text
        </button>
      </p>
    </div>
  )
}

function Facts({ current, merged }: Editor): JSX.Element {
  const { node } = useContext(Access)
  const nowMs = useNow(current?.expiresAt !== undefined)
  if (current === undefined || merged === undefined) return <p class="quiet">Reading…</p>
  if (current === null) return <p>This key has no value at {node}. Save one to create it.</p>
  const { version, expiresAt, value } = current
  const expiry = expiresAt === undefined ? 'never' : `in ${duration(Math.max(0, expiresAt - nowMs))}`
  return (
    <dl class="facts">
      <Fact name="Written">
        <Timestamp atMs={unixMsFromHlc(version.time)} /> at {nameOf(version.origin)}
      </Fact>
      <Fact name="Expires">{expiry}</Fact>
      <Fact name={merged ? 'Type' : 'Size'}>{merged ? mergedWords(merged) : count(value.length, 'byte')}</Fact>
      <Fact name="Version">
        <code>
          {version.time}/{version.origin}
        </code>
      </Fact>
    </dl>
  )
}

function useNow(isNeeded: boolean): number {
  const [nowMs, setNowMs] = useState(Date.now)
  useEffect(() => {
    if (!isNeeded) return
    setNowMs(Date.now())
    const timer = setInterval(() => setNowMs(Date.now()), 1_000)
    return () => clearInterval(timer)
  }, [isNeeded])
  return nowMs
}

const FORMS: readonly (readonly [ValueForm, string])[] = [
  ['json', 'JSON'],
  ['text', 'Text'],
  ['bytes', 'Bytes'],
]

function ValueField({ form, text, field, change, edit }: Editor): JSX.Element {
  return (
    <>
      <fieldset class="forms">
        <legend>Show as</legend>
        {FORMS.map(([one, label]) => (
          <label key={one}>
            <input type="radio" name="form" checked={form === one} onChange={() => change(one)} />
            {label}
          </label>
        ))}
      </fieldset>
      <label for="value">Value</label>
      <textarea
        id="value"
        ref={field}
        dir="auto"
        spellcheck={false}
        rows={Math.min(24, Math.max(4, text.split('\n').length + 1))}
        value={text}
        placeholder={form === 'json' ? 'A word, or JSON such as {"on": true}' : undefined}
        onInput={({ currentTarget }) => edit({ text: currentTarget.value })}
      />
    </>
  )
}

function LongValue({ value, onReplace }: { readonly value: Uint8Array; readonly onReplace: () => void }): JSX.Element {
  return (
    <>
      <p>
        This value is too long to edit here. <code>hearsay get</code> prints all of it. It begins with:
      </p>
      <pre>
        <SafeText text={preview(value)} />
      </pre>
      <p class="buttons">
        <button type="button" onClick={onReplace}>
          Write another value
        </button>
      </p>
    </>
  )
}
