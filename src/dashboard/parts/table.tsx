/** A table with its own scrollbar, so that it never widens the page on a narrow screen. */

import type { ComponentChildren, JSX } from 'preact'
import { escapeUnsafe } from '../../diagnosis/safe-text.ts'

export function Table({
  columns,
  caption,
  onScroll,
  children,
}: {
  readonly columns: readonly string[]
  readonly caption?: string
  /** For a table that receives rows at its top. Called with the scroll offset, px. */
  readonly onScroll?: (top: number) => void
  /** The rows. */
  readonly children: ComponentChildren
}): JSX.Element {
  return (
    <div
      class={onScroll === undefined ? 'scroll' : 'scroll stream'}
      onScroll={({ currentTarget }) => onScroll?.(currentTarget.scrollTop)}
    >
      <table>
        {caption && <caption>{caption}</caption>}
        <thead>
          <tr>
            {columns.map((column) => (
              <th key={column} scope="col">
                {column}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>{children}</tbody>
      </table>
    </div>
  )
}

/** Untrusted text, with invisible characters escaped and its writing direction isolated. */
export function SafeText({ text }: { readonly text: string }): JSX.Element {
  return <bdi>{escapeUnsafe(text)}</bdi>
}

/** One item of a description list. */
export function Fact({ name, children }: { readonly name: string; readonly children: ComponentChildren }): JSX.Element {
  return (
    <div>
      <dt>{name}</dt>
      <dd>{children}</dd>
    </div>
  )
}
