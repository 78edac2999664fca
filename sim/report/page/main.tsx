/** The report of a run, as a page for browsers: unpacks the recording, and draws it again after each change of the board. */

import { type ComponentChildren, type JSX, render } from 'preact'
import type { Recording } from '../../history/recording.ts'
import { Board } from './board/board.ts'
import { Findings } from './controls/findings.tsx'
import { Legend } from './controls/legend.tsx'
import { Moment } from './controls/moment.tsx'
import { RunHeading } from './controls/run-heading.tsx'
import { SelectedEvent } from './controls/selected-event.tsx'
import { Stage } from './controls/stage.tsx'
import { Summary } from './controls/summary.tsx'
import { Filters, KeyField, WindowButtons } from './controls/toolbar.tsx'
import { TraceList } from './controls/trace-list.tsx'

function Report({ board }: { readonly board: Board }): JSX.Element {
  const hasFailed = board.run.violation !== undefined
  return (
    <>
      <RunHeading run={board.run} />
      <main>
        <Summary board={board} />
        <section aria-label="Timeline">
          <div class="bar">
            <KeyField board={board} />
            <WindowButtons board={board} />
          </div>
          <Stage board={board} />
          <Legend board={board} />
          <SelectedEvent board={board} />
          <Filters board={board} />
        </section>
        <Findings board={board} />
        <Folded title="State of each node" isOpen={hasFailed}>
          <Moment board={board} />
        </Folded>
        <Folded title="Line by line" isOpen={hasFailed}>
          <TraceList board={board} />
        </Folded>
      </main>
      <footer id="keys-help">
        Zoom the picture with the wheel, two fingers or <kbd>↑</kbd> <kbd>↓</kbd>. Move it by dragging or with{' '}
        <kbd>←</kbd> <kbd>→</kbd>. <kbd>.</kbd> and <kbd>,</kbd> select the next and the previous event, and{' '}
        <kbd>Esc</kbd> none. <kbd>0</kbd> shows the whole run, and <kbd>v</kbd> the violation.
      </footer>
    </>
  )
}

interface FoldedProps {
  readonly title: string
  readonly isOpen: boolean
  readonly children: ComponentChildren
}

/** A section that the user can open and close. */
function Folded({ title, isOpen, children }: FoldedProps): JSX.Element {
  return (
    <section aria-label={title}>
      <details open={isOpen}>
        <summary>
          <h2>{title}</h2>
        </summary>
        {children}
      </details>
    </section>
  )
}

async function start(page: HTMLElement, packed: string): Promise<void> {
  const bytes = Uint8Array.fromBase64(packed)
  const inflated = new Blob([bytes]).stream().pipeThrough(new DecompressionStream('deflate-raw'))
  const run: Recording = await new Response(inflated).json()
  const board = new Board(run)
  board.changed = () => render(<Report board={board} />, page)
  board.changed()
}

const page = document.getElementById('page') ?? document.body
start(page, document.getElementById('recording')?.textContent ?? '').catch((error: unknown) => {
  page.textContent = `This browser cannot show the report: ${String(error)}`
  throw error
})
