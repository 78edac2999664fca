/** Detected lost updates, as a table and as details of a timeline event. */

import type { JSX } from 'preact'
import { useContext } from 'preact/hooks'
import type { ConflictReport } from '../core/protocol/report.ts'
import { lostUpdatesOf } from '../diagnosis/lost-updates.ts'
import type { TimelineEvent } from '../diagnosis/timeline.ts'
import { keysLink } from './parts/route.ts'
import { usePolled } from './parts/server-call.ts'
import { SafeText, Table } from './parts/table.tsx'
import { Timestamp } from './parts/timestamp.tsx'
import { Access } from './parts/use-client.ts'
import { preview } from './parts/value-text.ts'

type Found = readonly ConflictReport[]

const EVERY_MS = 3_000
/** The timeline also reloads after each reported loss, so it can poll rarely. */
const TIMELINE_EVERY_MS = 60_000
const FOUND_MAX = 50
/** The maximum number of lost updates listed under one event. */
const PER_EVENT_MAX = 3

function pathOf(prefix: string): string {
  return `conflicts?${new URLSearchParams({ prefix, limit: `${FOUND_MAX}` })}`
}

/** The latest lost updates. They are reloaded whenever `lossMs`, the time of the latest report, changes. */
export function useLostUpdates(lossMs: number | undefined): Found {
  const { token } = useContext(Access)
  // A new fragment triggers a reload, and is not sent to the server.
  const path = lossMs === undefined ? undefined : `${pathOf('')}#${lossMs}`
  return usePolled<Found>(path, token, TIMELINE_EVERY_MS).answer ?? []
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
        <p>None detected.</p>
      ) : (
        <Table columns={['Key', 'Lost', 'Kept']}>
          {found.map((one) => (
            <tr key={idOf(one)}>
              <th scope="row">
                <KeyOf {...one} />
                {one.isProbable === true && <small>probable</small>}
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

/** The latest of the lost updates that the event counts. */
export function LostUpdatesOf({ found, ...event }: TimelineEvent & { readonly found: Found }): JSX.Element {
  const own = lostUpdatesOf(event, found)
  return (
    <ul>
      {own.slice(0, PER_EVENT_MAX).map((one) => (
        <li key={idOf(one)}>
          <KeyOf {...one} />: lost <Value side={one.lost} /> ({one.lost.node}), kept <Value side={one.kept} /> (
          {one.kept.node})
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
        <SafeText text={key} />
      </a>
      {field !== undefined && (
        <>
          {' field '}
          <SafeText text={field} />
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
        <Timestamp atMs={side.writtenMs} /> at {side.node}
      </small>
    </td>
  )
}

function Value({ side: { kind, size, value } }: { readonly side: ConflictReport['lost'] }): JSX.Element {
  if (kind === 'tombstone') return <em>deleted</em>
  return <SafeText text={value === undefined ? `${size} bytes` : preview(Uint8Array.fromBase64(value))} />
}
