/** Four answers above the picture: the faults, the writes, the lost updates, and when the nodes agreed again. */

import type { JSX } from 'preact'
import { answersOf } from '../board/answers.ts'
import type { Board } from '../board/board.ts'

export function Summary({ board }: { readonly board: Board }): JSX.Element {
  return (
    <ul id="summary" aria-label="Summary">
      {Object.entries(answersOf(board)).map(([name, answer]) => {
        const [headline, detail] = answer.map(withUnitsAttached)
        return (
          <li key={name} id={`summary-${name}`}>
            <b>{headline}</b>
            <p class="hint">{detail}</p>
          </li>
        )
      })}
    </ul>
  )
}

/** Keeps a line from breaking between a time and its unit. */
function withUnitsAttached(text: string): string {
  return text.replace(/(\d) (m?s)\b/g, '$1\u00a0$2')
}
