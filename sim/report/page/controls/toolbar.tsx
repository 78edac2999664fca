/** The controls of the picture: the highlighted key with completion, the window of time, and the filters. */

import type { JSX } from 'preact'
import { useMemo, useRef } from 'preact/hooks'
import { namesOf } from '../../../../src/core/model/hidden-key.ts'
import type { Board } from '../board/board.ts'
import { counted, highlightName, inSeconds, MESSAGE_GROUPS } from '../board/words.ts'
import { showViolation } from './gestures.ts'

/** The maximum number of autocomplete suggestions. */
const OFFERS_MOST = 40

export function KeyField({ board }: { readonly board: Board }): JSX.Element {
  const field = useRef<HTMLInputElement>(null)
  const { key, lit, outcome } = board
  const keys = useMemo(() => namesOfKeys(outcome.keys), [outcome])
  const offers = keys.filter((each) => each.toLowerCase().includes(key.toLowerCase())).slice(0, OFFERS_MOST)
  return (
    <>
      <label for="key-field">Key</label>
      <input
        id="key-field"
        ref={field}
        list="key-offers"
        placeholder="highlight a key"
        autocomplete="off"
        spellcheck={false}
        aria-describedby="key-answer"
        value={key}
        onInput={({ currentTarget }) => board.highlight(currentTarget.value)}
      />
      <datalist id="key-offers">
        {offers.map((each) => (
          <option key={each} value={each} />
        ))}
      </datalist>
      <button
        type="button"
        id="key-clear"
        aria-label="Clear the highlighted key"
        disabled={key === ''}
        onClick={() => {
          board.highlight('')
          field.current?.focus()
        }}
      >
        Clear
      </button>
      <span id="key-answer" role="status">
        {key !== '' && (lit.size === 0 ? 'no event has this key' : `${lit.size} events`)}
      </span>
    </>
  )
}

/** A merged value is offered as a whole, and by its elements. */
function namesOfKeys(storedKeys: readonly string[]): readonly string[] {
  const names = new Set(storedKeys.flatMap((key) => [namesOf(key).key, highlightName(key)]))
  return [...names].filter((name) => name !== '').sort()
}

export function WindowButtons({ board }: { readonly board: Board }): JSX.Element {
  const { run, scale } = board
  const button = (id: string, words: string, change: () => void, label = words): JSX.Element => (
    <button
      type="button"
      id={id}
      aria-label={label}
      onClick={() => {
        change()
        board.changed()
      }}
    >
      {words}
    </button>
  )
  return (
    <fieldset class="apart" aria-label="Window of time">
      <span class="mono hint" id="window-words">
        {inSeconds(Math.max(scale.fromMs, 0))} to {inSeconds(Math.min(scale.toMs, scale.wholeMs))} s
      </span>
      {run.violation !== undefined && button('zoom-violation', 'To the violation', () => showViolation(board))}
      {button('zoom-out', '−', () => scale.zoom(2), 'Zoom out')}
      {button('zoom-in', '+', () => scale.zoom(0.5), 'Zoom in')}
      {button('zoom-whole', 'Whole run', () => scale.showWhole())}
    </fieldset>
  )
}

export function Filters({ board }: { readonly board: Board }): JSX.Element {
  const { lanes, groups } = board
  const counts = useMemo(() => board.messageCounts(), [board])
  const filtered = (set: (isOn: boolean) => void) => (isOn: boolean) => {
    set(isOn)
    board.refilter()
  }
  const setClients = filtered((isOn) => {
    lanes.withClients = isOn
    if (!isOn) groups.delete('clients')
  })
  const setReceived = filtered((isOn) => {
    board.withReceived = isOn
  })
  const setNotes = filtered((isOn) => {
    board.withNotes = isOn
  })
  return (
    <div class="bar" id="filters">
      <fieldset id="details" aria-label="Details to show">
        <b>Details</b>
        {lanes.hasClients && <Filter id="calls" name="Client calls" isOn={lanes.withClients} set={setClients} />}
        <Filter id="received" name="Received writes" isOn={board.withReceived} set={setReceived} />
        <Filter id="notes" name="Log lines" isOn={board.withNotes} set={setNotes} />
      </fieldset>
      <fieldset id="messages" aria-label="Messages to show">
        <b>Messages</b>
        {[...counts].map(([group, count]) => (
          <Filter
            key={group}
            id={group}
            name={MESSAGE_GROUPS[group].name}
            title={`${MESSAGE_GROUPS[group].purpose} ${counted(count, 'message')}.`}
            isOn={groups.has(group)}
            set={(isOn) => board.showGroup(group, isOn)}
          />
        ))}
      </fieldset>
    </div>
  )
}

interface FilterProps {
  readonly id: string
  readonly name: string
  readonly title?: string
  readonly isOn: boolean
  set(isOn: boolean): void
}

function Filter({ id, name, title, isOn, set }: FilterProps): JSX.Element {
  return (
    <label class="chip" title={title}>
      <input
        id={`show-${id}`}
        type="checkbox"
        checked={isOn}
        onChange={({ currentTarget }) => set(currentTarget.checked)}
      />
      {name}
    </label>
  )
}
