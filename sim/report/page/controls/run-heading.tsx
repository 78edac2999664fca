/** The top of the page: how the run ended, and the command that replays it. */

import type { JSX } from 'preact'
import { useRef, useState } from 'preact/hooks'
import { escapeUnsafe } from '../../../../src/diagnosis/safe-text.ts'
import type { Recording } from '../../../history/recording.ts'
import { inSeconds } from '../board/words.ts'

export function RunHeading({ run }: { readonly run: Recording }): JSX.Element {
  const { seed, replay, nodes, clients, calmMs, endedMs, violation, events } = run
  const at = violation?.node === undefined ? '' : ` at ${violation.node}`
  return (
    <header>
      <div>
        <p class="brand">
          <b>hearsay</b> simulator · one run
        </p>
        <h1>
          Seed {seed}{' '}
          {violation === undefined ? (
            <span class="verdict held">✓ All invariants held until {inSeconds(endedMs)} s</span>
          ) : (
            <span class="verdict broken">
              ✕ {violation.id} broken at {inSeconds(violation.atMs)} s{at}
            </span>
          )}
        </h1>
        {violation !== undefined && (
          <p class="finding">
            <b>{violation.rule}</b> {escapeUnsafe(violation.finding)}
          </p>
        )}
      </div>
      <div class="beside">
        <ReplayCommand command={replay} />
        <p class="facts">
          {nodes.length} nodes, {clients.length} clients, {events.length.toLocaleString('en')} events in{' '}
          {(endedMs / 1000).toFixed(1)} s; faults ended at {(calmMs / 1000).toFixed(1)} s
        </p>
      </div>
    </header>
  )
}

function ReplayCommand({ command }: { readonly command: string }): JSX.Element {
  const text = useRef<HTMLElement>(null)
  const [isCopied, setCopied] = useState(false)
  const copy = async (): Promise<void> => {
    try {
      await navigator.clipboard.writeText(command)
      setCopied(true)
    } catch {
      // Without clipboard access, select the text so that the user can copy it.
      if (text.current !== null) getSelection()?.selectAllChildren(text.current)
    }
  }
  return (
    <div class="replay">
      <code ref={text} tabindex={0} title="Command that replays this run">
        {escapeUnsafe(command)}
      </code>
      <button type="button" aria-live="polite" onClick={() => void copy()} onBlur={() => setCopied(false)}>
        {isCopied ? 'Copied' : 'Copy'}
      </button>
    </div>
  )
}
