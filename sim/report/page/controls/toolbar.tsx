/** The controls above the picture: the highlighted key with completion, the window of time, and the filters. */

import type { JSX } from 'preact'
import { useMemo, useRef } from 'preact/hooks'
import type { Board } from '../board/board.ts'
import { inSeconds } from '../board/words.ts'
import { showViolation } from './gestures.ts'

/** The maximum number of autocomplete suggestions. */
const OFFERS_MOST = 40

export function KeyField({ board }: { readonly board: Board }): JSX.Element {
  const field = useRef<HTMLInputElement>(null)
  const { key, lit, run } = board
  const keys = useMemo(
    () => [...new Set(run.events.flatMap((event) => ('key' in event ? [event.key] : [])))].sort(),
    [run],
  )
  const offers = keys.filter((each) => each.toLowerCase().includes(key.toLowerCase())).slice(0, OFFERS_MOST)
  return (
    <>
      <label for="key-field">Key</label>
      <input
        id="key-field"
        ref={field}
        list="key-offers"
        placeholder="any key"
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
  const { lanes, hiddenWhats, run } = board
  const kinds = useMemo(() => board.frameKinds(), [board])
  const filter = (text: string, isOn: boolean, set: (on: boolean) => void, count?: number): JSX.Element => (
    <label class="chip" key={text}>
      <input
        type="checkbox"
        checked={isOn}
        onChange={({ currentTarget }) => {
          set(currentTarget.checked)
          board.refilter()
        }}
      />
      {text}
      {count !== undefined && <small>{count.toLocaleString('en')}</small>}
    </label>
  )
  return (
    <fieldset class="bar" aria-label="Events to show">
      {kinds.map(({ what, count }) =>
        filter(what, !hiddenWhats.has(what), (on) => (on ? hiddenWhats.delete(what) : hiddenWhats.add(what)), count),
      )}
      {filter('received entries', board.withReceived, (on) => {
        board.withReceived = on
      })}
      {run.clients.length > 0 &&
        filter('clients', lanes.withClients, (on) => {
          lanes.withClients = on
        })}
      {run.clients.length > 0 &&
        filter('messages of clients', board.withClientFrames, (on) => {
          board.withClientFrames = on
        })}
    </fieldset>
  )
}
