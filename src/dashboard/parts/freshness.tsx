/** Says that something could not be read, or how old it is. Shows nothing while it is current. */

import type { JSX } from 'preact'
import { failureWords } from './failure-words.ts'
import { SafeText } from './table.tsx'
import { Timestamp } from './timestamp.tsx'
import { isOld, type Polled } from './use-polled.ts'

/** `doing` completes "Could not …". */
export function Freshness({ of, doing }: { readonly of: Polled<unknown>; readonly doing: string }): JSX.Element | null {
  const { failure, atMs } = of
  if (!isOld(of) || (failure ?? atMs) === undefined) return null
  return (
    <p role="status" class={failure === undefined ? 'age quiet' : 'age notice warn'}>
      {failure !== undefined && <SafeText text={`${failureWords(doing, failure)} `} />}
      {atMs !== undefined && (
        <>
          Shown as of <Timestamp atMs={atMs} />.
        </>
      )}
    </p>
  )
}
