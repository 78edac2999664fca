/** The lists of the faults, the lost updates and the vanished writes. A click on a row finds it in the picture. */

import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { SafeText, Table } from '../../../../src/dashboard/parts/table.tsx'
import type { ConcurrentWrite, RecordedEvent, RecordedLoss, VanishedWrite } from '../../../history/recording.ts'
import type { Board } from '../board/board.ts'
import { clockWords, counted, highlightName, keyWords, roughSeconds, writeWords } from '../board/words.ts'
import { goTo } from './picking.ts'

/** A list starts with this many rows, and each click adds `MORE_ROWS`. */
const FIRST_ROWS = 8
const MORE_ROWS = 100

export function Findings({ board }: { readonly board: Board }): JSX.Element {
  const { run, outcome } = board
  return (
    <div id="findings">
      <List id="faults" title="Faults" columns={['From', 'For', 'Fault']} items={outcome.faults}>
        {(fault) => (
          <tr onClick={() => reveal(board, fault)} aria-current={fault === board.selected ? 'true' : undefined}>
            <td>
              <button type="button">{roughSeconds(fault.atMs)}</button>
            </td>
            <td>{fault.untilMs > fault.atMs ? roughSeconds(fault.untilMs - fault.atMs) : '–'}</td>
            <td>
              {fault.label}
              {fault.met !== undefined && (
                <div class="hint met">
                  meets <SafeText text={fault.met} />
                </div>
              )}
            </td>
          </tr>
        )}
      </List>
      <List id="losses" title="Lost updates" columns={['Key', 'Lost', 'Kept']} items={run.lostUpdates}>
        {(loss) => (
          <tr onClick={() => revealLoss(board, loss)}>
            <td>
              <button type="button">{keyWords(loss.key)}</button>
            </td>
            <WriteCell write={loss.lost} />
            <WriteCell write={loss.kept} why={clockWords(loss)} />
          </tr>
        )}
      </List>
      <List id="vanished" title="Vanished writes" columns={['Key', 'Acknowledged']} items={run.vanishedWrites ?? []}>
        {(write) => (
          <tr onClick={() => revealVanished(board, write)}>
            <td>
              <button type="button">{write.keys.map(keyWords).join(', ')}</button>
            </td>
            <td>
              by {write.node}, {roughSeconds(write.atMs)}
            </td>
          </tr>
        )}
      </List>
    </div>
  )
}

interface ListProps<Item> {
  readonly id: string
  readonly title: string
  readonly columns: readonly string[]
  readonly items: readonly Item[]
  children(item: Item): JSX.Element
}

/** An empty list is left out, since the summary says so already. */
function List<Item>({ id, title, columns, items, children: row }: ListProps<Item>): JSX.Element | null {
  const [shown, setShown] = useState(FIRST_ROWS)
  if (items.length === 0) return null
  return (
    <section id={id} aria-label={title}>
      <div class="bar">
        <h2>{title}</h2>
      </div>
      <Table columns={columns}>{items.slice(0, shown).map(row)}</Table>
      {shown < items.length && (
        <button type="button" class="more" onClick={() => setShown(shown + MORE_ROWS)}>
          Show {Math.min(items.length - shown, MORE_ROWS)} more of {counted(items.length, 'row')}
        </button>
      )}
    </section>
  )
}

function WriteCell({
  write,
  why,
}: {
  readonly write: ConcurrentWrite
  readonly why?: string | undefined
}): JSX.Element {
  return (
    <td>
      <SafeText text={writeWords(write)} />{' '}
      <span class="hint">
        at {write.node}, {roughSeconds(write.atMs)}
      </span>
      {why !== undefined && <div class="hint">{why}</div>}
    </td>
  )
}

function revealLoss(board: Board, { key, lost }: RecordedLoss): void {
  board.highlight(highlightName(key))
  const write = [...board.outcome.writes].find((one) => one.key === key && one.version === lost.version)
  reveal(board, write)
}

function revealVanished(board: Board, { version }: VanishedWrite): void {
  reveal(
    board,
    [...board.outcome.writes].find((one) => one.version === version),
  )
}

function reveal(board: Board, event: RecordedEvent | undefined): void {
  goTo(board, event)
  document.getElementById('stage')?.scrollIntoView({ block: 'nearest' })
}
