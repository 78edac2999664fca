/** The elements of a map, a set or a ranking as a table. They change one by one, so the page offers no text to edit. */

import type { JSX } from 'preact'
import { useContext, useEffect, useRef, useState } from 'preact/hooks'
import { partsOf } from '../../client/client-parts.ts'
import { mergedTypeAt } from '../../client/merged-type.ts'
import type { Elements } from '../../client/store/elements.ts'
import type { HearsayError } from '../../core/errors.ts'
import { toElement } from '../../core/model/hidden-key.ts'
import type { Content, MergedType } from '../../core/values/reading.ts'
import { count } from '../../diagnosis/words.ts'
import { SafeText, Table } from '../parts/table.tsx'
import { Access, type PageClient, withRetries } from '../parts/use-client.ts'
import { preview } from '../parts/value-text.ts'

const ROWS_MAX = 100
/** The maximum number of elements read. Undo is available only for a value that was read completely. */
const READ_ELEMENTS_MAX = 256
const HIGHEST_FIRST = [Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY] as const

export interface MergedState {
  readonly type: MergedType
  /** The number of all elements. */
  readonly size: number
  /** At most `READ_ELEMENTS_MAX` elements. */
  readonly elements: Elements
}

export function isLarge({ size, elements }: MergedState): boolean {
  return elements.size < size
}

/**
 * Reads a merged value, and again whenever `change` changes. Returns `null` for a plain or missing value, and
 * `undefined` while loading or after a permanent error, which goes to `fail`.
 */
export function useMergedValue(
  name: string,
  change: unknown,
  fail: (error: HearsayError) => void,
): MergedState | null | undefined {
  const { client, connectCount } = useContext(Access)
  const [merged, setMerged] = useState<MergedState | null>()
  /** The numbers of the latest read, and of the latest one that was answered. */
  const reads = useRef({ begun: 0, shown: 0 }).current
  useEffect(() => {
    const number = ++reads.begun
    const show = (found: MergedState | null | undefined): void => {
      // The answer to a later read may come first.
      if (number < reads.shown) return
      reads.shown = number
      setMerged(found)
    }
    // A change or a reconnect cancels these retries, and starts a new read.
    return withRetries(
      () => readMerged(client, name).then(show),
      (error) => {
        show(undefined)
        fail(error)
      },
    )
  }, [client, connectCount, name, change])
  return merged
}

async function readMerged(client: PageClient, key: string): Promise<MergedState | null> {
  const type = await mergedTypeAt(client.admin, key)
  if (type === undefined) return null
  const query = { limit: READ_ELEMENTS_MAX, scores: type === 'ranking' ? HIGHEST_FIRST : undefined }
  const parts = await partsOf(client).bytes.parts(key, query, undefined)
  // The key may have got another type between the two requests.
  if (parts.type !== (type === 'counter' ? 'plain' : type)) return readMerged(client, key)
  const elements = new Map(Array.from(parts.elements, ([name, one]) => [toElement(parts.type, name), one]))
  return { type, size: parts.size ?? elements.size, elements }
}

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
