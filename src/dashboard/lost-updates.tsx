/** The lost updates that the nodes have found: all of them as a table, and those that an event of the timeline tells of. */

import type { JSX } from 'preact'
import { useContext } from 'preact/hooks'
import { fromBase64 } from '../client/connection/remote-leases.ts'
import type { ConflictReport } from '../core/protocol/report.ts'
import type { TimelineEvent } from '../diagnosis/timeline.ts'
import { Moment } from './parts/moment.tsx'
import { keysLink } from './parts/route.ts'
import { usePolled } from './parts/server-call.ts'
import { Shown, Table } from './parts/table.tsx'
import { Access } from './parts/use-client.ts'
import { preview } from './parts/value-text.ts'

type Found = readonly ConflictReport[]

const EVERY_MS = 3_000
/** For a reader that also asks at each loss. */
const SELDOM_MS = 60_000
const FOUND_MAX = 50
/** A node notes every five seconds what it has found, and the clocks of two nodes differ a little. */
const NOTED_WITHIN_MS = 10_000
/** Lost updates beside one event. */
const TOLD_MAX = 3

function pathOf(prefix: string): string {
  return `conflicts?${new URLSearchParams({ prefix, limit: `${FOUND_MAX}` })}`
}

/** The latest lost updates. `lossMs`: when the nodes last noted one. The page asks anew when that changes. */
export function useLostUpdates(lossMs: number | undefined): Found {
  const { token } = useContext(Access)
  // The server does not get what stands behind `#`.
  const path = lossMs === undefined ? undefined : `${pathOf('')}#${lossMs}`
  return usePolled<Found>(path, token, SELDOM_MS).answer ?? []
}

export function LostUpdates({ prefix }: { readonly prefix: string }): JSX.Element {
  const { token } = useContext(Access)
  const { answer: found = [], failure } = usePolled<Found>(pathOf(prefix), token, EVERY_MS)
  return (
    <section>
      <h2>Lost updates</h2>
      <p class="quiet">Two clients wrote the same key concurrently. The later write won.</p>
      {failure !== undefined && <p class="notice fail">{failure.message}</p>}
      {found.length === 0 ? (
        <p>No node has found one.</p>
      ) : (
        <Table columns={['Key', 'Lost', 'Kept']}>
          {found.map((one) => (
            <tr key={idOf(one)}>
              <th scope="row">
                <KeyOf {...one} />
              </th>
              <Side side={one.lost} />
              <Side side={one.kept} />
            </tr>
          ))}
        </Table>
      )}
    </section>
  )
}

/** The latest lost updates that the nodes found around the time of the event. */
export function LostUpdatesOf({ atMs, latestMs, found }: TimelineEvent & { readonly found: Found }): JSX.Element {
  const own = found.filter(({ foundMs }) => foundMs > atMs - NOTED_WITHIN_MS && foundMs < latestMs + NOTED_WITHIN_MS)
  return (
    <ul>
      {own.slice(0, TOLD_MAX).map((one) => (
        <li key={idOf(one)}>
          <KeyOf {...one} />: lost <Value side={one.lost} /> of {one.lost.node}, kept <Value side={one.kept} /> of{' '}
          {one.kept.node}
        </li>
      ))}
      <li>
        <a href="#/changes">Show all lost updates</a>
      </li>
    </ul>
  )
}

function idOf({ key, field, lost }: ConflictReport): string {
  return `${lost.time}/${lost.origin}/${key}/${field}`
}

function KeyOf({ key, field }: Pick<ConflictReport, 'key' | 'field'>): JSX.Element {
  return (
    <>
      <a href={keysLink('', key)}>
        <Shown text={key} />
      </a>
      {field !== undefined && (
        <>
          {' field '}
          <Shown text={field} />
        </>
      )}
    </>
  )
}

function Side({ side }: { readonly side: ConflictReport['lost'] }): JSX.Element {
  return (
    <td>
      <Value side={side} />
      <small>
        <Moment atMs={side.writtenMs} /> at {side.node}
      </small>
    </td>
  )
}

function Value({ side: { kind, size, value } }: { readonly side: ConflictReport['lost'] }): JSX.Element {
  if (kind === 'tombstone') return <em>deleted</em>
  return <Shown text={value === undefined ? `${size} bytes` : preview(fromBase64(value))} />
}
