/** Calls of the page to the HTTP routes of its server. */

import { HearsayError } from '../../core/errors.ts'
import type { Version } from '../../core/model/entry.ts'
import type { SampleReport } from '../../core/protocol/report.ts'
import type { DashboardSettings, NodeAddress } from '../../diagnosis/cluster-views.ts'
import type { Finding } from '../../diagnosis/finding.ts'
import type { NodeInspection } from '../../diagnosis/node-inspection.ts'
import type { TimelineEvent } from '../../diagnosis/timeline.ts'

/** The answer of one node for one key. */
export interface EntryAnswer {
  /** Absent for a map, set or ranking with more than 1 MiB of JSON. */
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

export const NOT_RESPONDING = 'The server of this page is not responding.'

/** Throws a `HearsayError` without an answer. */
export async function call<T>(path: string, token: string | undefined, body?: object): Promise<T> {
  const headers: Record<string, string> = token === undefined ? {} : { authorization: `Bearer ${token}` }
  if (body !== undefined) headers['content-type'] = 'application/json'
  const request = body === undefined ? { headers } : { method: 'POST', headers, body: JSON.stringify(body) }
  // From another machine, or over HTTPS, a browser may reach only the server of the page.
  const servers = SETTINGS.controls === undefined ? [pageUrl()] : [SETTINGS.controls, pageUrl()]
  let response: Response | undefined
  for (const server of servers) response ??= await fetch(new URL(path, server), request).catch(() => undefined)
  if (response === undefined) throw new HearsayError('ERR_UNREACHABLE', NOT_RESPONDING)
  const { status } = response
  const answer: unknown = await response.json().catch(() => undefined)
  if (response.ok && answer !== undefined) return answer as T
  const { error } = (answer ?? {}) as { readonly error?: Partial<Pick<HearsayError, 'code' | 'message'>> }
  if (error?.code === undefined || error.message === undefined) {
    const words = `The server of this page responded with ${status}, and does not seem to be a hearsay node.`
    throw new HearsayError('ERR_UNREACHABLE', words)
  }
  throw new HearsayError(error.code, error.message)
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
