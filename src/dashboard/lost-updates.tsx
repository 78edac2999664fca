/** Detected lost updates, as a table and as details of a timeline event. */

import type { JSX } from 'preact'
import { useContext } from 'preact/hooks'
import type { ConflictReport } from '../core/protocol/report.ts'
import { latestConflicts, lostUpdatesOf } from '../diagnosis/lost-updates.ts'
import type { TimelineEvent } from '../diagnosis/timeline.ts'
import { Freshness } from './parts/freshness.tsx'
import { readablePrefixes } from './parts/identity.ts'
import { keysLink } from './parts/route.ts'
import { call } from './parts/server-call.ts'
import { SafeText, Table } from './parts/table.tsx'
import { Timestamp } from './parts/timestamp.tsx'
import { Access } from './parts/use-client.ts'
import { type Polled, usePolled } from './parts/use-polled.ts'
import { previewAmong } from './parts/value-text.ts'

type Found = readonly ConflictReport[]

const EVERY_MS = 3_000
/** The timeline also reloads after each reported loss, so it can poll rarely. */
const TIMELINE_EVERY_MS = 60_000
const FOUND_MAX = 50
/** The maximum number of lost updates listed under one event. */
const PER_EVENT_MAX = 3

/** The latest lost updates of the readable keys with this prefix. Without a prefix, nothing is read. */
function useReadableLosses(prefix: string | undefined, everyMs: number, wake?: unknown): Polled<Found> {
  const { token, rights } = useContext(Access)
  const read = async (): Promise<Found> => {
    const found: ConflictReport[] = []
    for (const readable of readablePrefixes(rights, prefix ?? '')) {
      const query = new URLSearchParams({ prefix: readable, limit: `${FOUND_MAX}` })
      found.push(...(await call<Found>(`conflicts?${query}`, token)))
    }
    return latestConflicts(found, FOUND_MAX)
  }
  return usePolled(prefix === undefined ? undefined : read, { everyMs, question: [prefix], wake })
}

/** The latest lost updates. They are reloaded whenever `lossMs`, the time of the latest report, changes. */
export function useLostUpdates(lossMs: number | undefined): Found {
  return useReadableLosses(lossMs === undefined ? undefined : '', TIMELINE_EVERY_MS, lossMs).answer ?? []
}

export function LostUpdates({ prefix }: { readonly prefix: string }): JSX.Element {
  const losses = useReadableLosses(prefix, EVERY_MS)
  const { answer: found } = losses
  return (
    <section>
      <h2>Lost updates</h2>
      <p class="quiet">Two clients wrote the same key concurrently. The later write won.</p>
      <Freshness of={losses} doing="read the lost updates" />
      {found?.length === 0 && <p>None detected.</p>}
      {found !== undefined && found.length > 0 && (
        <Table columns={['Key', 'Lost', 'Kept']}>
          {found.map((one) => (
            <tr key={idOf(one)}>
              <th scope="row">
                <KeyOf {...one} />
                {one.isProbable === true && <small>probable</small>}
              </th>
              <Side side={one.lost} other={one.kept} />
              <Side side={one.kept} other={one.lost} />
            </tr>
          ))}
        </Table>
      )}
    </section>
  )
}

/** The latest of the lost updates that the event counts. */
export function LostUpdatesOf({ found, ...event }: TimelineEvent & { readonly found: Found }): JSX.Element | null {
  const { rights } = useContext(Access)
  if (readablePrefixes(rights, '').length === 0) return null
  const own = lostUpdatesOf(event, found)
  return (
    <ul>
      {own.slice(0, PER_EVENT_MAX).map((one) => (
        <li key={idOf(one)}>
          <KeyOf {...one} />: lost <Value side={one.lost} other={one.kept} /> ({one.lost.node}), kept{' '}
          <Value side={one.kept} other={one.lost} /> ({one.kept.node})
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

type SideProps = Readonly<Record<'side' | 'other', ConflictReport['lost']>>

function Side({ side, other }: SideProps): JSX.Element {
  return (
    <td>
      <Value side={side} other={other} />
      <small>
        <Timestamp atMs={side.writtenMs} /> at {side.node}
      </small>
    </td>
  )
}

function Value({ side: { kind, size, value }, other }: SideProps): JSX.Element {
  if (kind === 'tombstone') return <em>deleted</em>
  if (value === undefined) return <>{size} bytes</>
  return <SafeText text={previewAmong(Uint8Array.fromBase64(value), [Uint8Array.fromBase64(other.value ?? '')])} />
}
