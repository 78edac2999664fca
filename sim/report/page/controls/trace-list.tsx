/**
 * Shows the run as pages of text lines, for reading, searching and screen readers. The list uses the same filters as
 * the picture. Users can restrict it to the highlighted key and to one node.
 */

import type { JSX } from 'preact'
import { useLayoutEffect, useMemo, useState } from 'preact/hooks'
import { Table } from '../../../../src/dashboard/parts/table.tsx'
import type { RecordedEvent } from '../../../history/recording.ts'
import { verdictOf } from '../../../history/violation.ts'
import type { Board } from '../board/board.ts'
import { arrowed, eventInvolves, inSeconds, pageLineOf } from '../board/words.ts'
import { goTo } from './picking.ts'

const PAGE_LINES = 60

interface Filter {
  readonly place: string
  readonly words: string
  readonly isOnlyKey: boolean
  /** Also lists the events that the picture hides. */
  readonly isUnfiltered: boolean
}

export function TraceList({ board }: { readonly board: Board }): JSX.Element {
  const { run, visible, momentMs } = board
  const [filter, setFilter] = useState<Filter>({ place: '', words: '', isOnlyKey: true, isUnfiltered: false })
  const events = useMemo(
    () => (filter.isUnfiltered ? run.events : visible).filter((event) => isListed(event, board, filter)),
    [visible, filter],
  )
  const [first, setFirst] = useState(0)
  const end = Math.min(first + PAGE_LINES, events.length)
  const turnTo = (line: number): void => setFirst(Math.max(0, Math.min(line, events.length - PAGE_LINES)))
  const turnToMoment = (): void => {
    const at = events.findIndex(({ atMs }) => atMs >= momentMs)
    turnTo((at === -1 ? events.length : at) - PAGE_LINES / 2)
  }
  useLayoutEffect(turnToMoment, [events])
  const { violation } = run
  const brokenMs = violation?.atMs ?? Infinity
  const page = events.slice(first, end)
  const before = page.filter(({ atMs }) => atMs <= brokenMs)
  const after = page.slice(before.length)
  const isBreakHere = (before.length > 0 || first === 0) && (after.length > 0 || end === events.length)

  const line = (event: RecordedEvent, i: number): JSX.Element => <Line key={i} board={board} event={event} />
  return (
    <div id="trace">
      <div class="bar">
        <FilterFields board={board} filter={filter} change={(part) => setFilter((now) => ({ ...now, ...part }))} />
        <div class="apart">
          <span id="trace-place" role="status" class="hint">
            {events.length === 0
              ? 'No event matches the filters.'
              : `Lines ${counted(first + 1)} to ${counted(end)} of ${counted(events.length)}`}
          </span>
          <button type="button" onClick={turnToMoment}>
            Selected time
          </button>
          <button type="button" disabled={first === 0} onClick={() => turnTo(first - PAGE_LINES)}>
            Earlier
          </button>
          <button type="button" id="trace-later" disabled={end === events.length} onClick={() => turnTo(end)}>
            Later
          </button>
        </div>
      </div>
      <Table columns={['Seconds', 'Where', 'What']}>
        {before.map(line)}
        {violation !== undefined && isBreakHere && (
          <tr class="broken">
            <td>{inSeconds(violation.atMs)}</td>
            <td colSpan={2}>
              {verdictOf(violation)}: {violation.finding}
            </td>
          </tr>
        )}
        {after.map(line)}
      </Table>
    </div>
  )
}

function isListed(event: RecordedEvent, { lit, lanes }: Board, { place, words, isOnlyKey }: Filter): boolean {
  // Faults, process states and whatever a program does explain the events of a key, so they stay in the list.
  const isFrame = event.kind === 'fault' || event.kind === 'process' || lanes.isOfProgram(event)
  if (isOnlyKey && lit.size > 0 && !isFrame && !lit.has(event)) return false
  if (place !== '' && !eventInvolves(event, place)) return false
  if (words === '') return true
  const { where, text } = pageLineOf(event)
  return `${where} ${text}`.toLowerCase().includes(words.toLowerCase())
}

interface FilterProps {
  readonly board: Board
  readonly filter: Filter
  change(part: Partial<Filter>): void
}

function FilterFields({ board: { run, lit }, filter, change }: FilterProps): JSX.Element {
  const { place, words, isOnlyKey, isUnfiltered } = filter
  const processes = run.program?.processes.map(({ name }) => name) ?? []
  return (
    <>
      <label for="trace-node">Where</label>
      <select id="trace-node" value={place} onInput={({ currentTarget }) => change({ place: currentTarget.value })}>
        <option value="">everywhere</option>
        {[...new Set([...run.nodes, ...processes, ...run.clients])].map((name) => (
          <option key={name}>{name}</option>
        ))}
      </select>
      <label for="trace-words">Words</label>
      <input
        id="trace-words"
        type="search"
        placeholder="any"
        spellcheck={false}
        value={words}
        onInput={({ currentTarget }) => change({ words: currentTarget.value })}
      />
      <label class="chip">
        <input
          type="checkbox"
          checked={isOnlyKey}
          disabled={lit.size === 0}
          onChange={({ currentTarget }) => change({ isOnlyKey: currentTarget.checked })}
        />
        only the highlighted key
      </label>
      <label class="chip">
        <input
          type="checkbox"
          checked={isUnfiltered}
          onChange={({ currentTarget }) => change({ isUnfiltered: currentTarget.checked })}
        />
        also filtered events
      </label>
    </>
  )
}

function Line({ board, event }: { readonly board: Board; readonly event: RecordedEvent }): JSX.Element {
  const { where, text } = pageLineOf(event)
  return (
    <tr
      class={board.lit.has(event) ? 'lit' : ''}
      aria-current={event === board.selected ? 'true' : undefined}
      onClick={() => goTo(board, event)}
    >
      <td>
        <button type="button" class="time">
          {inSeconds(event.atMs)}
        </button>
      </td>
      <td class="where">{arrowed(where)}</td>
      <td>{text}</td>
    </tr>
  )
}

function counted(lines: number): string {
  return lines.toLocaleString('en')
}
