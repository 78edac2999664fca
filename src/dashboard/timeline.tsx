/** The events of all nodes, newest first. */

import type { JSX, RenderableProps } from 'preact'
import { useState } from 'preact/hooks'
import { namesOrCount } from '../diagnosis/words.ts'
import { type ToldEvent, tellEvents } from './health/event-sentences.ts'
import { LostUpdatesOf, useLostUpdates } from './lost-updates.tsx'
import type { History } from './parts/server-call.ts'
import { SafeText } from './parts/table.tsx'
import { Timestamp } from './parts/timestamp.tsx'

const COLLAPSED_EVENTS_MAX = 12
const REPORTED = { info: 'Reported by', warn: 'Warning from', error: 'Error from' } as const

export function Timeline({ events }: Pick<History, 'events'>): JSX.Element {
  const [isExpanded, setExpanded] = useState(false)
  const found = useLostUpdates(events.findLast(({ isLoss }) => isLoss)?.latestMs)
  const latest = tellEvents(events).toReversed()
  const shown = isExpanded ? latest : latest.slice(0, COLLAPSED_EVENTS_MAX)
  return (
    <section>
      <h2>Events</h2>
      {latest.length === 0 && <p class="quiet">No events since the nodes started.</p>}
      <ol class="timeline">
        {shown.map((event) => (
          <EventItem key={`${event.atMs} ${event.text} ${event.about} ${event.nodes[0]}`} {...event}>
            {event.isLoss && <LostUpdatesOf {...event} found={found} />}
          </EventItem>
        ))}
      </ol>
      {latest.length > COLLAPSED_EVENTS_MAX && (
        <button type="button" aria-expanded={isExpanded} onClick={() => setExpanded(!isExpanded)}>
          {isExpanded ? 'Show less' : `Show all ${latest.length}`}
        </button>
      )}
    </section>
  )
}

function EventItem(event: RenderableProps<ToldEvent>): JSX.Element {
  const { atMs, latestMs, level, sentence, details, times, nodes, children } = event
  return (
    <li class={level}>
      <Timestamp atMs={latestMs} />
      <div>
        <SafeText text={sentence} />
        {children}
        <small>
          {REPORTED[level]} {namesOrCount(nodes)}
          {times > 1 && (
            <>
              , {times} times since <Timestamp atMs={atMs} />
            </>
          )}
          {details !== '' && <SafeText text={` · ${details}`} />}
        </small>
      </div>
    </li>
  )
}
