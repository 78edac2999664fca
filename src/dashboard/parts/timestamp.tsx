/** The common format of all timestamps on the page. */

import type { JSX } from 'preact'
import { useContext, useEffect, useState } from 'preact/hooks'
import { duration, localMoment, moment } from '../../diagnosis/words.ts'
import { Access } from './use-client.ts'

/** Shows local time, with the date unless it is today. The tooltip shows UTC, as logs do. */
export function Timestamp({ atMs }: { readonly atMs: number }): JSX.Element {
  return (
    <time dateTime={new Date(atMs).toISOString()} title={moment(atMs)}>
      {localMoment(atMs, Date.now())}
    </time>
  )
}

/** Completes "expires …", and counts down by the clock of the cluster. */
export function Expiry({ expiresAt }: { readonly expiresAt: number | undefined }): JSX.Element {
  const { aheadMs } = useContext(Access)
  const [, tick] = useState(0)
  useEffect(() => {
    const timer = setInterval(() => tick(Date.now()), 1_000)
    return () => clearInterval(timer)
  }, [])
  if (expiresAt === undefined) return <>never</>
  const leftMs = expiresAt - Date.now() - aheadMs
  return <span title={moment(expiresAt)}>{leftMs > 0 ? `in ${duration(leftMs)}` : 'now'}</span>
}
