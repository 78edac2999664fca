/** The text of the selected event below the picture. Screen readers read it, and its keys can be highlighted. */

import type { JSX } from 'preact'
import { namesOf } from '../../../../src/core/model/hidden-key.ts'
import { escapeUnsafe } from '../../../../src/diagnosis/safe-text.ts'
import type { Board } from '../board/board.ts'
import { arrowed, clockWords, inSeconds, pageLineOf } from '../board/words.ts'

const KEYS_MOST = 12

export function SelectedEvent({ board }: { readonly board: Board }): JSX.Element {
  const { selected } = board
  if (selected === undefined)
    return (
      <div id="selected" aria-live="polite">
        <p class="hint">Click a call, a write or a fault for its details.</p>
      </div>
    )
  const { where, text } = pageLineOf(selected)
  const mentioned = 'keys' in selected ? selected.keys : 'key' in selected ? [selected.key] : []
  const keys = [...new Set(mentioned.map((key) => namesOf(key).key))].filter((key) => key !== '')
  const write = selected.kind === 'write' ? selected : undefined
  const loss = board.run.lostUpdates.find(({ key, lost }) => key === write?.key && lost.version === write.version)
  return (
    <div id="selected" aria-live="polite">
      <p>
        <span class="time">{inSeconds(selected.atMs)} s</span>
        <b>{arrowed(where)}</b> {text}
        {board.outcome.isLost(selected) &&
          (board.outcome.hasVanished(selected)
            ? '. It was acknowledged, but no node has it at the end.'
            : '. A concurrent write has overwritten it.')}{' '}
        {loss && clockWords(loss)}
      </p>
      {keys.length > 0 && (
        <p class="keys">
          Highlight:
          {keys.slice(0, KEYS_MOST).map((key) => (
            <button
              key={key}
              type="button"
              class="chip"
              aria-pressed={key === board.key}
              onClick={() => board.highlight(key === board.key ? '' : key)}
            >
              {escapeUnsafe(key)}
            </button>
          ))}
          {keys.length > KEYS_MOST && `and ${keys.length - KEYS_MOST} more`}
        </p>
      )}
    </div>
  )
}
