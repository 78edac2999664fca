/** Calls of the page to the HTTP routes of its server. */

import { useEffect, useState } from 'preact/hooks'
import type { Version } from '../../core/model/entry.ts'
import type { SampleReport } from '../../core/protocol/report.ts'
import type { DashboardSettings, NodeAddress } from '../../diagnosis/cluster-views.ts'
import type { Finding } from '../../diagnosis/finding.ts'
import type { NodeInspection } from '../../diagnosis/node-inspection.ts'
import type { TimelineEvent } from '../../diagnosis/timeline.ts'

/** The answer of one node for one key. */
export interface EntryAnswer {
  readonly value?: unknown
  readonly base64?: string
  readonly version: Version
  readonly expiresAt?: number
}

/** A node that does not answer has an `error`, and no reports. */
export interface NodeAnswer extends NodeAddress, Partial<Omit<NodeInspection, 'url'>> {
  readonly error?: { readonly code: string; readonly message: string }
  /** `null`: the node has no value for the key. */
  readonly entry?: EntryAnswer | null
}

export interface ClusterAnswer {
  readonly nodes: readonly NodeAnswer[]
  readonly findings: readonly Finding[]
}

export interface History {
  readonly nodes: readonly { readonly name: string; readonly samples: readonly SampleReport[] }[]
  readonly events: readonly TimelineEvent[]
}

/** The answer of the server, or the reason why none came. */
export interface Answered<T> {
  readonly answer?: T | undefined
  /** `status` is absent without a response, or if the response came from a proxy or a login page. */
  readonly failure?: { readonly status?: number; readonly message: string } | undefined
}

const NOT_RESPONDING: Answered<never>['failure'] = { message: 'The server of this page is not responding.' }
/** After this time, a poll is reported as unanswered. It keeps waiting, because the network may only be slow. */
const OVERDUE_MS = 8_000

export async function call<T>(path: string, token: string | undefined, body?: object): Promise<Answered<T>> {
  const headers: Record<string, string> = token === undefined ? {} : { authorization: `Bearer ${token}` }
  if (body !== undefined) headers['content-type'] = 'application/json'
  const request = body === undefined ? { headers } : { method: 'POST', headers, body: JSON.stringify(body) }
  // From another machine, or over HTTPS, a browser may reach only the server of the page.
  const servers = SETTINGS.controls === undefined ? [pageUrl()] : [SETTINGS.controls, pageUrl()]
  let response: Response | undefined
  for (const server of servers) response ??= await fetch(new URL(path, server), request).catch(() => undefined)
  if (response === undefined) return { failure: NOT_RESPONDING }
  const { status } = response
  const answer: unknown = await response.json().catch(() => undefined)
  if (response.ok && answer !== undefined) return { answer: answer as T }
  const message = (answer as { error?: { message?: string } } | undefined)?.error?.message
  if (message !== undefined) return { failure: { status, message } }
  return {
    failure: { message: `The server of this page responded with ${status}, and does not seem to be a hearsay node.` },
  }
}

/** The settings that the server has written into the page. */
export const SETTINGS: DashboardSettings = JSON.parse(
  document.querySelector('meta[name="hearsay"]')?.getAttribute('content') || '{"nodes":[]}',
)

/**
 * The address to which the paths of the server are relative. Behind a proxy the page may have a path of its own, such as
 * `/tools/hearsay`, also without the final slash.
 */
export function pageUrl(): string {
  return `${location.origin}${location.pathname.replace(/\/?$/, '/')}`
}

/** Polls a path while the page is visible, unless `path` is undefined. A failure keeps the previous answer. */
export function usePolled<T>(path: string | undefined, token: string | undefined, everyMs: number): Answered<T> {
  const [state, setState] = useState<Answered<T>>({})
  useEffect(() => {
    if (path === undefined) return
    let isCancelled = false
    let timer: ReturnType<typeof setTimeout> | undefined
    const poll = async (): Promise<void> => {
      if (document.visibilityState === 'visible') {
        timer = setTimeout(() => setState(({ answer }) => ({ answer, failure: NOT_RESPONDING })), OVERDUE_MS)
        const { answer, failure } = await call<T>(path, token)
        clearTimeout(timer)
        if (!isCancelled) setState((former) => ({ answer: answer ?? former.answer, failure }))
      }
      if (!isCancelled) timer = setTimeout(poll, everyMs)
    }
    void poll()
    return () => {
      isCancelled = true
      clearTimeout(timer)
    }
  }, [path, token, everyMs])
  return state
}
