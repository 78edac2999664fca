/** The top of the page: how the run ended, and the command that replays it. */

import type { JSX } from 'preact'
import { useRef, useState } from 'preact/hooks'
import { escapeUnsafe } from '../../../../src/diagnosis/safe-text.ts'
import type { RecordedViolation, Recording } from '../../../history/recording.ts'
import { PROGRAM_ENDS, verdictOf } from '../../../history/violation.ts'
import { passedVerdictOf } from '../board/verdict.ts'
import { counted, inSeconds, roughSeconds } from '../board/words.ts'

export function RunHeading({ run }: { readonly run: Recording }): JSX.Element {
  const { seed, replay, nodes, clients, endedMs, violation, warnings = [] } = run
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
            <span class="verdict held">✓ {passedVerdictOf(run)}</span>
          ) : (
            <span class="verdict broken">
              ✕ {verdictOf(violation, 'broken')} at {inSeconds(violation.atMs)} s{at}
            </span>
          )}
        </h1>
        {violation !== undefined && <Finding violation={violation} />}
        {warnings.map((warning) => (
          <p key={warning} class="warning">
            <b>Warning:</b> {warning}
          </p>
        ))}
      </div>
      <div class="beside">
        <ReplayCommand command={replay} />
        <p class="facts">
          {counted(nodes.length, 'node')}, {counted(clients.length, 'client').toLowerCase()}, {roughSeconds(endedMs)} of
          simulated time
        </p>
      </div>
    </header>
  )
}

/** The finding of a program that threw is a stack trace. Its frames are one click away. */
function Finding({ violation: { id, rule, finding } }: { readonly violation: RecordedViolation }): JSX.Element {
  const lines = finding.split('\n').map((line) => escapeUnsafe(line))
  const isFrame = (line: string): boolean => /^ +at /.test(line)
  const message = lines.filter((line) => line !== '' && !isFrame(line))
  const isOfProgram = id === PROGRAM_ENDS.id
  const frames = lines.filter(isFrame)
  return (
    <div class="finding">
      {!isOfProgram && (
        <p>
          <b>Rule:</b> {rule}
        </p>
      )}
      <p>
        <b>Found:</b> {message.join('\n')}
      </p>
      {frames.length > 0 && (
        <details>
          <summary>Stack trace</summary>
          <p class="mono">{frames.join('\n')}</p>
        </details>
      )}
    </div>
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
