/** The elements of a map, a set or a ranking as a table. They change one by one, so the page offers no text to edit. */

import type { JSX } from 'preact'
import type { Content, MergedType } from '../../core/values/reading.ts'
import { count } from '../../diagnosis/words.ts'
import { SafeText, Table } from '../parts/table.tsx'
import { preview } from '../parts/value-text.ts'
import type { MergedState } from './key-value.ts'

const ROWS_MAX = 100

const COLUMNS: Readonly<Record<MergedType, readonly string[]>> = {
  counter: ['Total'],
  map: ['Field', 'Value'],
  set: ['Member'],
  ranking: ['Member', 'Score'],
}
const NOUNS = { counter: 'total', map: 'field', set: 'member', ranking: 'member' } as const

/** `map with 3 fields` */
export function mergedWords({ type, size }: MergedState): string {
  return type === 'counter' ? type : `${type} with ${count(size, NOUNS[type])}`
}

export function ElementTable({ type, size, elements }: MergedState): JSX.Element {
  const rows = [...elements].slice(0, ROWS_MAX)
  return (
    <>
      <Table columns={COLUMNS[type]}>
        {rows.map(([element, content]) => (
          <tr key={element}>
            <th scope="row">
              <SafeText text={element.slice(1)} />
            </th>
            {type !== 'set' && (
              <td>
                <SafeText text={textOf(content)} />
              </td>
            )}
          </tr>
        ))}
      </Table>
      {rows.length < size && (
        <p class="quiet">
          These are the first {rows.length}. <code>hearsay get</code> prints all.
        </p>
      )}
    </>
  )
}

function textOf(content: Content): string {
  return typeof content === 'number' ? String(content) : preview(content)
}
