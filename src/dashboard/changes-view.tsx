/** The live stream of changes, and below it the lost updates. */

import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { unixMsFromHlc } from '../core/model/hybrid-clock.ts'
import { nameOf } from '../core/model/origin.ts'
import { LostUpdates } from './lost-updates.tsx'
import { Moment } from './parts/moment.tsx'
import { keysLink } from './parts/route.ts'
import { Shown, Table } from './parts/table.tsx'
import { onTypedLine } from './parts/typed-line.ts'
import { useChanges } from './parts/use-changes.ts'
import { preview } from './parts/value-text.ts'

/** Unless `isOpen`, the stream stands still, as its reader left it. */
export function ChangesView({ isOpen }: { readonly isOpen: boolean }): JSX.Element {
  const [prefix, setPrefix] = useState('')
  return (
    <>
      <form class="line" onSubmit={onTypedLine(setPrefix)}>
        <label for="prefix">Only keys that begin with</label>
        <input id="prefix" autocomplete="off" />
        <button type="submit">Show</button>
      </form>
      <Stream prefix={prefix} isOpen={isOpen} />
      <LostUpdates prefix={prefix} />
    </>
  )
}

function Stream({ prefix, isOpen }: { readonly prefix: string; readonly isOpen: boolean }): JSX.Element {
  const [isHeld, setHeld] = useState(false)
  /** The reader has scrolled down. New rows would push the present ones away. */
  const [isReading, setReading] = useState(false)
  const { changes, rate, failure } = useChanges(prefix, isHeld || isReading || !isOpen)
  // Those of a former prefix stay for the reader who comes back to it.
  const shown = changes.filter(({ key }) => key.startsWith(prefix))
  return (
    <section>
      <h2>Changes as they happen</h2>
      <p>
        {rate} a second{' '}
        <button type="button" aria-pressed={isHeld} onClick={() => setHeld(!isHeld)}>
          Hold
        </button>{' '}
        {isReading && !isHeld && <span class="quiet">Scroll to the top to see newer changes.</span>}
      </p>
      {failure !== undefined && <p class="notice fail">{failure}</p>}
      {shown.length === 0 ? (
        <p class="quiet">No change yet.</p>
      ) : (
        <Table columns={['Time', 'Key', 'Change', 'By']} onScroll={(top) => setReading(top > 0)}>
          {shown.map((change) => (
            <tr key={`${change.version.time}/${change.version.origin}/${change.key}/${change.type}`}>
              <td>
                <Moment atMs={unixMsFromHlc(change.version.time)} />
              </td>
              <td>
                <a href={keysLink('', change.key)}>
                  <Shown text={change.key} />
                </a>
              </td>
              <td>
                {change.type === 'put' ? (
                  <Shown text={preview(change.value)} />
                ) : (
                  <em>{change.cause === 'expire' ? 'expired' : 'deleted'}</em>
                )}
              </td>
              <td>{nameOf(change.version.origin)}</td>
            </tr>
          ))}
        </Table>
      )}
    </section>
  )
}
