/** The legend of the picture, with a sample of each shape, line and bar. */

import type { JSX } from 'preact'
import { FATE_WORDS } from '../board/words.ts'
import { svgOf } from '../drawing/picture.tsx'
import { arrowHead, box, cross, diamond, disc, line, Sheet } from '../drawing/sheet.ts'

const ACROSS = { x0: 1, y0: 7, x1: 23, y1: 7 }

function sample(look: string, shape: string): Sheet {
  return new Sheet().add(look, shape)
}

function arrow(colour: string, fate = 'usual'): Sheet {
  const sheet = sample(`arrow ${fate} ${colour}`, line(ACROSS))
  return fate === 'lost' ? sheet.add('cross', cross(23, 7)) : sheet.add(`head ${colour}`, arrowHead(ACROSS))
}

const SAMPLES: Readonly<Record<string, Sheet>> = {
  'a client writes here': sample('write news', disc(18, 7, 4.5)),
  'a client deletes here': sample('write deleted', diamond(18, 7, 4.5)),
  'received from another node': sample('shown news', disc(18, 7, 4)),
  'a delete, received': sample('shown deleted', diamond(18, 7, 4)),
  push: arrow('news'),
  'digest, pull, piece': arrow('repair'),
  ...Object.fromEntries(Object.entries(FATE_WORDS).map(([fate, words]) => [words, arrow('news', fate)])),
  'number of messages': sample('density news', 'M9 13V8h3v5zM14 13V3h3v10zM19 13V6h3v7z'),
  down: sample('stopped down', box(ACROSS, 11)),
  'value that a node holds for the key': sample('ribbon value-1', box(ACROSS, 9)),
  'successful call': sample('call ok', box(ACROSS, 8)),
  'failed call': sample('call failed', box(ACROSS, 8)),
  'call with unknown result': sample('call maybe', box(ACROSS, 8)),
}

export function Legend(): JSX.Element {
  return (
    <ul class="legend" aria-label="Legend">
      {Object.entries(SAMPLES).map(([words, sheet]) => (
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
