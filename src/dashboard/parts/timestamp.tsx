/** The common format of all timestamps on the page. */

import type { JSX } from 'preact'
import { localMoment, moment } from '../../diagnosis/words.ts'

/** Shows local time, with the date unless it is today. The tooltip shows UTC, as logs do. */
export function Timestamp({ atMs }: { readonly atMs: number }): JSX.Element {
  return (
    <time dateTime={new Date(atMs).toISOString()} title={moment(atMs)}>
      {localMoment(atMs, Date.now())}
    </time>
  )
}
