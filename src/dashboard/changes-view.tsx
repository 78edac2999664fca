/** The live stream of changes, and below it the lost updates. */

import type { JSX } from 'preact'
import { useContext, useState } from 'preact/hooks'
import { unixMsFromHlc } from '../core/model/hybrid-clock.ts'
import { nameOf } from '../core/model/origin.ts'
import { listWords } from '../diagnosis/words.ts'
import { LostUpdates } from './lost-updates.tsx'
import { failureWords } from './parts/failure-words.ts'
import { readablePrefixes } from './parts/identity.ts'
import { keysLink } from './parts/route.ts'
import { SafeText, Table } from './parts/table.tsx'
import { onTextSubmit } from './parts/text-submit.ts'
import { Timestamp } from './parts/timestamp.tsx'
import { useChanges } from './parts/use-changes.ts'
import { Access } from './parts/use-client.ts'
import { IsShown } from './parts/use-polled.ts'
import { preview } from './parts/value-text.ts'

export function ChangesView(): JSX.Element {
  const { rights, node } = useContext(Access)
  const [prefix, setPrefix] = useState('')
  const readable = readablePrefixes(rights, prefix)
  return (
    <>
      <form class="line" onSubmit={onTextSubmit(setPrefix)}>
        <label for="prefix">Key prefix</label>
        <input id="prefix" autocomplete="off" />
        <button type="submit">Filter</button>
      </form>
      {readable[0] !== prefix && (
        <p class="quiet">
          <SafeText text={limitWords(readable)} />
        </p>
      )}
      {readable.length > 0 && (
        <>
          <Stream key={node} prefix={prefix} />
          <LostUpdates prefix={prefix} />
        </>
      )}
    </>
  )
}

function limitWords(readable: readonly string[]): string {
  if (readable.length === 0) return 'Your token does not allow reading keys with this prefix.'
  return `Your token limits this view to keys that begin with ${listWords(readable)}.`
}

/** The list is paused while the tab is not open. */
function Stream({ prefix }: { readonly prefix: string }): JSX.Element {
  const isOpen = useContext(IsShown)
  const [isPaused, setPaused] = useState(false)
  /** The user has scrolled down, so new rows would shift the ones being read. */
  const [isScrolled, setScrolled] = useState(false)
  const { changes, rate, failure } = useChanges(prefix, isPaused || isScrolled || !isOpen)
  // Changes under earlier prefixes are kept, in case the user switches back.
  const shown = changes.filter(({ key }) => key.startsWith(prefix))
  return (
    <section>
      <h2>Live changes</h2>
      <p>
        {rate} per second{' '}
        <button type="button" aria-pressed={isPaused} onClick={() => setPaused(!isPaused)}>
          Pause
        </button>{' '}
        {isScrolled && !isPaused && <span class="quiet">Scroll to the top to see newer changes.</span>}
      </p>
      {failure !== undefined && <p class="notice fail">{failureWords('follow the changes', failure)}</p>}
      {shown.length === 0 ? (
        <p class="quiet">No changes yet.</p>
      ) : (
        <Table columns={['Time', 'Key', 'Change', 'Node']} onScroll={(top) => setScrolled(top > 0)}>
          {shown.map((change) => (
            <tr key={`${change.version.time}/${change.version.origin}/${change.key}/${change.type}`}>
              <td>
                <Timestamp atMs={unixMsFromHlc(change.version.time)} />
              </td>
              <td>
                <a href={keysLink('', change.key)}>
                  <SafeText text={change.key} />
                </a>
              </td>
              <td>
                {change.type === 'put' ? (
                  <SafeText text={preview(change.value)} />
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
