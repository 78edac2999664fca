/** The legend of the picture. It has a sample only of the shapes that this run and the current filters can show. */

import type { JSX } from 'preact'
import type { Board } from '../board/board.ts'
import { FATE_WORDS, MESSAGE_GROUPS } from '../board/words.ts'
import { MARKS_MOST } from '../drawing/draw-marks.ts'
import { colourOf } from '../drawing/draw-messages.ts'
import { svgOf } from '../drawing/picture.tsx'
import { arrowHead, box, cross, diamond, disc, flag, line, Sheet } from '../drawing/sheet.ts'

type Samples = Readonly<Record<string, Sheet>>

const ACROSS = { x0: 1, y0: 7, x1: 23, y1: 7 }

function sample(look: string, shape: string): Sheet {
  return new Sheet().add(look, shape)
}

function arrow(colour: string, fate = 'usual'): Sheet {
  const sheet = sample(`arrow ${fate} ${colour}`, line(ACROSS))
  return fate === 'lost' ? sheet.add('cross', cross(23, 7)) : sheet.add(`head ${colour}`, arrowHead(ACROSS))
}

const ALWAYS: Samples = {
  write: sample('write news', disc(18, 7, 4.5)),
  delete: sample('write deleted', diamond(18, 7, 4.5)),
}

const TICKS: Samples = {
  'many writes (up) and deletes (down)': sample('tick news', 'M9.5 7V0M13.5 7V0M21.5 7V0').add(
    'tick deleted',
    'M11.5 7v7M18.5 7v7',
  ),
}

const LOSSES: Samples = { 'lost update': sample('write news', disc(18, 7, 3)).add('overwritten', disc(18, 7, 6)) }
const CUT_OFF: Samples = { 'cut off': sample('stopped cut', box(ACROSS, 11)) }
const DOWN: Samples = { down: sample('stopped down', box(ACROSS, 11)) }
const PAUSED: Samples = { paused: sample('stopped paused', box(ACROSS, 11)) }

const STATES: Samples = {
  starting: sample('lane starting', line(ACROSS)),
  'all nodes agree': sample('agreement', box(ACROSS, 11)),
  'their data differs': sample('divergence', box(ACROSS, 11)),
}

const RECEIVED: Samples = { 'received from another node': sample('shown news', disc(18, 7, 4)) }
const VALUES: Samples = { 'value of the highlighted key': sample('ribbon value-1', box(ACROSS, 9)) }
const NOTES: Samples = { 'log line': sample('note', flag(18, 11)) }

const CALLS: Samples = {
  'successful call': sample('call ok', box(ACROSS, 8)),
  'failed call': sample('call failed', box(ACROSS, 8)),
  'call with unknown result': sample('call maybe', box(ACROSS, 8)),
}

const VANISHED: Samples = { 'vanished write': sample('write news', disc(18, 7, 3)).add('overwritten', disc(18, 7, 6)) }
const OPEN_CALLS: Samples = { 'call that never returned': sample('call open', box(ACROSS, 8)) }
const LEASES: Samples = { 'lease, from its grant to its end': sample('span lease', box(ACROSS, 8)) }
const STREAMS: Samples = {
  'open watch or subscription': sample('span stream', box(ACROSS, 8)),
  'event that it delivers': sample('shown repair', disc(18, 7, 3)),
}
const REMARKS: Samples = { 'remark of the program': sample('note lit', flag(18, 11)) }
const CRASHES: Samples = { 'process crashes': sample('cross', cross(18, 7)) }

const FATES: Samples = {
  ...Object.fromEntries(Object.entries(FATE_WORDS).map(([fate, words]) => [`message ${words}`, arrow('other', fate)])),
  'number of messages': sample('density news', 'M9 13V8h3v5zM14 13V3h3v10zM19 13V6h3v7z'),
}

function samplesOf({ run, visible, lit, groups, lanes, withReceived, withNotes }: Board): Samples {
  const spans = visible.filter((event) => event.kind === 'span')
  return {
    ...ALWAYS,
    ...(visible.length > MARKS_MOST && TICKS),
    ...(run.lostUpdates.length > 0 && LOSSES),
    ...((run.vanishedWrites ?? []).length > 0 && VANISHED),
    ...(run.isolations.length > 0 && CUT_OFF),
    ...(lanes.nodesEver('down').length > 0 && DOWN),
    ...(lanes.nodesEver('paused').length > 0 && PAUSED),
    ...STATES,
    ...((withReceived || lit.size > 0) && RECEIVED),
    ...(lit.size > 0 && VALUES),
    ...(withNotes && NOTES),
    ...(lanes.withClients && CALLS),
    ...(visible.some((event) => event.kind === 'call' && event.outcome === 'open') && OPEN_CALLS),
    ...(spans.some(({ of }) => of === 'lease') && LEASES),
    ...(spans.some(({ of }) => of === 'stream') && STREAMS),
    ...(spans.some(({ end }) => end === 'crashes') && CRASHES),
    ...(visible.some((event) => 'remark' in event) && REMARKS),
    ...Object.fromEntries([...groups].map((group) => [MESSAGE_GROUPS[group].name, arrow(colourOf(group))])),
    ...(groups.size > 0 && FATES),
  }
}

export function Legend({ board }: { readonly board: Board }): JSX.Element {
  return (
    <ul class="legend" aria-label="Legend">
      {Object.entries(samplesOf(board)).map(([words, sheet]) => (
        <li key={words}>
          <svg width="28" height="14" aria-hidden="true">
            {svgOf(sheet)}
          </svg>
          {words}
        </li>
      ))}
    </ul>
  )
}
