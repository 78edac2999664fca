/**
 * Shows the state of each node at the selected time, as last recorded before it, and a table of all version vectors.
 * Nodes with equal fingerprints get the same letter, so that agreement is visible at a glance.
 */

import type { JSX } from 'preact'
import { useMemo } from 'preact/hooks'
import { Table } from '../../../../src/dashboard/parts/table.tsx'
import type { EventOf, RecordedState } from '../../../history/recording.ts'
import type { Board } from '../board/board.ts'
import { inSeconds } from '../board/words.ts'

/** The table shows at most this many origins, and omits the oldest runs. */
const ORIGINS_MOST = 24
/** A cell is marked if it is this far behind the newest one, ms. */
const BEHIND_MS = 1500

interface Believed {
  readonly name: string
  readonly process: string
  readonly state: RecordedState | undefined
}

export function Moment({ board }: { readonly board: Board }): JSX.Element {
  const { run, lanes, momentMs } = board
  const recorded = useMemo(() => run.events.filter((event): event is EventOf<'state'> => event.kind === 'state'), [run])
  const believed = run.nodes.map((name): Believed => {
    const now = lanes.processes.get(name)?.find(({ fromMs, toMs }) => fromMs <= momentMs && momentMs <= toMs)
    const latest = recorded.findLast(({ node, atMs }) => node === name && atMs <= momentMs)
    return { name, process: now?.state ?? 'not started', state: latest?.state }
  })
  const letters = lettersOf(believed)
  return (
    <>
      <div class="bar">
        <label for="moment-time">At</label>
        <input
          id="moment-time"
          type="number"
          min="0"
          step="0.001"
          aria-label="Time in seconds"
          value={inSeconds(momentMs)}
          onChange={({ currentTarget }) => board.setMoment(Number(currentTarget.value) * 1000)}
        />{' '}
        s
        <input
          id="moment-slider"
          type="range"
          min="0"
          max={run.endedMs}
          aria-label="Time"
          aria-valuetext={`${inSeconds(momentMs)} seconds`}
          value={momentMs}
          onInput={({ currentTarget }) => board.setMoment(Number(currentTarget.value))}
        />
      </div>
      <div id="states">
        <Table columns={STATE_COLUMNS}>
          {believed.map((one) => (
            <StateRow key={one.name} {...one} letters={letters} />
          ))}
        </Table>
      </div>
      <details>
        <summary>
          Version vectors: the time up to which each node has seen the writes of each origin, in seconds
        </summary>
        <VersionVectors believed={believed} />
      </details>
    </>
  )
}

const STATE_COLUMNS = [
  'Node',
  'Process',
  'Origin',
  'Fingerprint',
  'Links',
  'Keys',
  'Tombstones',
  'Stable time',
  'Clock error',
]

/** Gives the letter A to the most frequent fingerprint, B to the next, and so on. */
function lettersOf(believed: readonly Believed[]): ReadonlyMap<string, string> {
  const counts = new Map<string, number>()
  for (const { state, process } of believed)
    if (state !== undefined && process === 'up') counts.set(state.fingerprint, (counts.get(state.fingerprint) ?? 0) + 1)
  const order = [...counts].sort((a, b) => b[1] - a[1]).map(([fingerprint]) => fingerprint)
  return new Map(order.map((fingerprint, i) => [fingerprint, String.fromCharCode(65 + Math.min(i, 25))]))
}

function StateRow({
  name,
  process,
  state,
  letters,
}: Believed & { readonly letters: ReadonlyMap<string, string> }): JSX.Element {
  const letter = letters.get(state?.fingerprint ?? '') ?? '–'
  const off = Math.round(state?.clockOffMs ?? 0)
  return (
    <tr class={process === 'up' ? '' : 'away'} title={state?.origin}>
      <th scope="row">{name}</th>
      <td class={`process ${process}`}>{process}</td>
      {state === undefined ? (
        <td colSpan={7}>nothing recorded yet</td>
      ) : (
        <>
          <td class="mono">{shortOrigin(state.origin)}</td>
          <td class="mono">
            <span class={`letter letter-${letter}`}>{letter}</span>
            {state.fingerprint.slice(0, 10)}
          </td>
          <td>{state.links.join(' ') || 'none'}</td>
          <td>{state.keys}</td>
          <td>{state.tombstones}</td>
          <td>{state.stableMs === undefined ? 'unknown' : `${inSeconds(state.stableMs)} s`}</td>
          <td>{off === 0 ? '0' : `${off > 0 ? '+' : '−'}${Math.abs(off)} ms`}</td>
        </>
      )}
    </tr>
  )
}

/** Shortens an origin to name and run, such as `n1/3`. */
function shortOrigin(origin: string): string {
  return origin.split('/').slice(0, 2).join('/')
}

/** A row for each node and a column for each origin. Cells that are far behind show by how much. */
function VersionVectors({ believed }: { readonly believed: readonly Believed[] }): JSX.Element {
  const newest = new Map<string, number>()
  for (const { state } of believed)
    for (const [origin, ms] of Object.entries(state?.seen ?? {}))
      newest.set(origin, Math.max(newest.get(origin) ?? -Infinity, ms))
  const origins = [...newest].sort(([a], [b]) => a.localeCompare(b, 'en', { numeric: true })).slice(-ORIGINS_MOST)
  return (
    <div id="vectors">
      <Table columns={['seen by', ...origins.map(([origin]) => shortOrigin(origin))]}>
        {believed.map(({ name, process, state }) => (
          <tr key={name} class={process === 'up' ? '' : 'away'}>
            <th scope="row">{name}</th>
            {origins.map(([origin, newestMs]) => {
              const ms = state?.seen[origin]
              if (ms === undefined) return <td key={origin}>–</td>
              const isBehind = newestMs - ms > BEHIND_MS
              return (
                <td key={origin} title={origin} class={isBehind ? 'behind' : ''}>
                  {inSeconds(Math.max(ms, 0))}
                  {isBehind && <small> −{((newestMs - ms) / 1000).toFixed(1)}</small>}
                </td>
              )
            })}
          </tr>
        ))}
      </Table>
    </div>
  )
}
