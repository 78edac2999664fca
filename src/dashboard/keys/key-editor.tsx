/** One key: its current value, version, author and expiry, and a form that changes it if the token allows that. */

import type { JSX } from 'preact'
import { useContext, useEffect, useMemo, useRef, useState } from 'preact/hooks'
import { unixMsFromHlc } from '../../core/model/hybrid-clock.ts'
import { nameOf } from '../../core/model/origin.ts'
import { count } from '../../diagnosis/words.ts'
import { Freshness } from '../parts/freshness.tsx'
import { Fact, SafeText } from '../parts/table.tsx'
import { Expiry, Timestamp } from '../parts/timestamp.tsx'
import { Access } from '../parts/use-client.ts'
import { fieldText, fitsForm, preview, toStored, type ValueText, withTyped } from '../parts/value-text.ts'
import { changesValue, draftOf, EMPTY_VALUE } from './draft.ts'
import { KeyComparison } from './key-comparison.tsx'
import { isCollection, isLarge, type KeyValue } from './key-value.ts'
import { ElementTable, mergedWords } from './merged-value.tsx'
import { type Editor, type EditorProps, useEditor } from './use-editor.ts'

const FORMS = [
  ['json', 'JSON'],
  ['text', 'Text'],
  ['bytes', 'Bytes'],
] as const

/** The editor of a key that has been read. */
type OpenEditor = Editor & { readonly current: KeyValue | null }

export function KeyEditor(props: EditorProps): JSX.Element {
  const { name } = props
  const { rights } = useContext(Access)
  const editor = useEditor(props)
  const { current, polled } = editor
  const heading = useRef<HTMLHeadingElement>(null)
  // On a narrow screen the key takes the place of the list.
  useEffect(() => heading.current?.focus({ preventScroll: true }), [])
  // Each node would send the whole of a large value.
  const mayCompare = rights.status && current !== undefined && !(current && isLarge(current))
  return (
    <>
      <h2 ref={heading} tabIndex={-1}>
        <SafeText text={name} />
      </h2>
      <Freshness of={polled} doing="read this key" />
      {current === undefined && polled.failure === undefined && <p class="quiet">Reading…</p>}
      {current !== undefined && (
        <>
          <Facts {...editor} current={current} />
          <KeyForm {...editor} current={current} />
        </>
      )}
      {mayCompare && <KeyComparison name={name} />}
    </>
  )
}

function Facts({ current, isWritable }: OpenEditor): JSX.Element {
  const { node } = useContext(Access)
  if (current === null)
    return <p>{`This key has no value at ${node}.${isWritable ? ' Save one to create it.' : ''}`}</p>
  const { version, expiresAt, value, merged } = current
  return (
    <dl class="facts">
      <Fact name="Written">
        <Timestamp atMs={unixMsFromHlc(version.time)} /> at {nameOf(version.origin)}
      </Fact>
      <Fact name="Expires">
        <Expiry expiresAt={expiresAt} />
      </Fact>
      <Fact name={merged ? 'Type' : 'Size'}>{merged ? mergedWords(merged) : count(value.length, 'byte')}</Fact>
      <Fact name="Version">
        <code>
          {version.time}/{version.origin}
        </code>
      </Fact>
    </dl>
  )
}

function KeyForm(editor: OpenEditor): JSX.Element {
  const { current, shown, conflict, isWritable, outcome } = editor
  const submit = (event: Event): void => {
    event.preventDefault()
    if (isWritable) editor.save()
  }
  const hasLostType = isCollection(current) && changesValue(shown)
  return (
    <form onSubmit={submit}>
      <Value {...editor} />
      {hasLostType && (
        <div role="alert" class="notice warn">
          <p>
            Another client has made this key a {current?.merged?.type}, which cannot be edited as text. Your text was:
          </p>
          <pre>{shown.value?.text}</pre>
        </div>
      )}
      {conflict !== undefined && !hasLostType && <Conflict {...editor} />}
      {isWritable ? <Controls {...editor} /> : <p class="quiet">Your token does not allow changing this key.</p>}
      <p role="status" class={outcome?.kind === 'fail' ? 'notice fail' : ''}>
        {outcome?.text}
      </p>
    </form>
  )
}

function Value(editor: OpenEditor): JSX.Element | null {
  const { current, shown, isWritable } = editor
  if (current?.merged && isCollection(current)) return <ElementTable {...current.merged} />
  if (current === null && !isWritable) return null
  if (shown.value !== undefined) return <ValueField {...editor} value={shown.value} />
  if (current === null) return null
  return (
    <>
      <p>
        This value is too long to edit here. <code>hearsay get</code> prints all of it. It begins with:
      </p>
      <pre>
        <SafeText text={preview(current.value)} />
      </pre>
      {isWritable && (
        <p class="buttons">
          <button type="button" onClick={() => editor.edit({ value: EMPTY_VALUE })}>
            Write another value
          </button>
        </p>
      )}
    </>
  )
}

function ValueField({ value, field, isWritable, isBusy, showAs, edit }: Editor & { value: ValueText }): JSX.Element {
  const text = fieldText(value)
  const fitting = useMemo(() => {
    const stored = toStored(value)
    return FORMS.filter(([form]) => form === value.form || typeof stored === 'string' || fitsForm(stored, form))
  }, [value])
  const hasFocus = value === EMPTY_VALUE
  // The button that has opened the field is gone.
  useEffect(() => (hasFocus ? field.current?.focus() : undefined), [])
  return (
    <>
      <fieldset class="forms">
        <legend>Show as</legend>
        {FORMS.map(([form, label]) => (
          <label key={form}>
            <input
              type="radio"
              name="form"
              checked={value.form === form}
              disabled={!fitting.some(([one]) => one === form)}
              onChange={() => showAs(form)}
            />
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
        readOnly={!isWritable || isBusy}
        rows={Math.min(24, Math.max(4, text.split('\n').length + 1))}
        value={text}
        placeholder={value.form === 'json' ? 'A word, or JSON such as {"on": true}' : undefined}
        onInput={({ currentTarget }) => edit({ value: withTyped(value, currentTarget.value) })}
      />
    </>
  )
}

/** Lets the user resolve a conflict between their edit and another client's write. */
function Conflict({ current, shown, conflict, discard, overwrite }: OpenEditor): JSX.Element {
  const hasText = changesValue(shown)
  const hasExpiry = shown.ttl !== '' && current !== null
  return (
    <div role="alert" class="notice warn">
      {conflict === 'expiry' ? (
        <p>
          Another client has changed the expiry since you started editing. The key now expires{' '}
          <Expiry expiresAt={current?.expiresAt} />.
        </p>
      ) : (
        <NewerValue current={current} />
      )}
      <p class="buttons">
        <button type="button" onClick={discard}>
          Use the new value
        </button>
        {(hasText || hasExpiry) && (
          <button type="button" onClick={overwrite}>
            {hasText ? 'Overwrite it with my text' : 'Set my expiry'}
          </button>
        )}
      </p>
    </div>
  )
}

function NewerValue({ current }: Pick<OpenEditor, 'current'>): JSX.Element {
  if (current === null) return <p>This key has expired or was deleted since you started editing.</p>
  const { value, merged } = current
  return (
    <>
      <p>Another client has changed this key since you started editing. The value is now:</p>
      <pre>{draftOf(current).value?.text ?? (merged ? mergedWords(merged) : preview(value))}</pre>
    </>
  )
}

function Controls(editor: OpenEditor): JSX.Element {
  const { current, shown, isBusy } = editor
  const hasConflict = editor.conflict !== undefined
  const [isAsking, setAsking] = useState(false)
  const isPermanent = current !== null && isLarge(current)
  const answer = (isConfirmed: boolean): void => {
    setAsking(false)
    if (isConfirmed) editor.remove()
  }
  return (
    <>
      <p class="line">
        <label for="ttl">Expires in</label>
        <input
          id="ttl"
          size={10}
          placeholder={(current ?? shown.base)?.expiresAt === undefined ? 'never' : 'unchanged'}
          readOnly={isBusy}
          value={shown.ttl}
          onInput={({ currentTarget }) => editor.edit({ ttl: currentTarget.value })}
        />
        <span class="quiet">such as 30s, 10m, 7d or never</span>
      </p>
      <p class="buttons">
        <button type="submit" class="main" aria-disabled={isBusy} disabled={hasConflict}>
          Save
        </button>
        {editor.hasDraft && (
          <button type="button" onClick={editor.discard}>
            Discard changes
          </button>
        )}
        <button
          type="button"
          aria-disabled={isBusy}
          disabled={current === null || hasConflict}
          onClick={isPermanent ? () => setAsking(true) : editor.remove}
        >
          Delete
        </button>
      </p>
      {isAsking && isPermanent && <DeleteQuestion answer={answer} />}
    </>
  )
}

function DeleteQuestion({ answer }: { readonly answer: (isConfirmed: boolean) => void }): JSX.Element {
  const keep = useRef<HTMLButtonElement>(null)
  useEffect(() => keep.current?.focus(), [])
  return (
    <div role="alert" class="notice warn">
      <p>This value is too large for Undo. Delete it permanently?</p>
      <p class="buttons">
        <button type="button" ref={keep} onClick={() => answer(false)}>
          Keep it
        </button>
        <button type="button" onClick={() => answer(true)}>
          Delete permanently
        </button>
      </p>
    </div>
  )
}
