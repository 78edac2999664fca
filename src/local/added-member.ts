/**
 * A member that a local cluster has not started, such as the node that an application embeds. The cluster talks to it as
 * a client, so it may run in any process.
 */

import { createConnection } from 'node:net'
import type { Client } from '../client/client.ts'
import { HearsayError, invalidArgument } from '../core/errors.ts'
import type { MemberReport, StatusReport } from '../core/protocol/report.ts'
import { connectToNode } from './cluster-client.ts'
import { REPORT_WAIT_MS } from './node-group.ts'
import type { Place } from './place.ts'

const WAIT = { timeout: REPORT_WAIT_MS }

type Answer =
  | { readonly kind: 'answered'; readonly report: StatusReport }
  /** Its process has ended, and another program may have its port. */
  | { readonly kind: 'ended' }
  /** It is frozen or busy, or has no address because of the option `dialOnly`. */
  | { readonly kind: 'silent' }

export class AddedMember {
  readonly name: string
  /** Whether a node of the cluster had a link to it when it was found. */
  readonly isLinked: boolean
  /** Undefined if the member has the option `dialOnly`. */
  readonly url: URL | undefined
  readonly #place: Place

  /** The member has the same secret as the node at `place`. */
  constructor({ name, address, linked }: MemberReport, place: Place) {
    this.name = name
    this.isLinked = linked
    this.url = address === '' ? undefined : new URL(address)
    this.#place = { ...place, url: address }
  }

  status(): Promise<Answer> {
    return this.#ask(async () => {})
  }

  /** Replaces the list of members that it refuses. Rejects with `ERR_INVALID_ARGUMENT` if it lacks the option `faults`. */
  refuse(names: readonly string[]): Promise<Answer> {
    return this.#ask(({ admin }) =>
      admin.fault(names, WAIT).catch((error: unknown) => {
        if (!(error instanceof HearsayError) || error.code !== 'ERR_NOT_ALLOWED') throw error
        throw invalidArgument(`${this.name} cannot be partitioned: create it with the option faults: true`)
      }),
    )
  }

  async #ask(request: (client: Client) => Promise<void>): Promise<Answer> {
    if (this.url === undefined) return { kind: 'silent' }
    if (await isPortClosed(this.url)) return { kind: 'ended' }
    const client = connectToNode<unknown>(this.#place, {})
    try {
      const report = await client.admin.status(WAIT)
      if (report.name !== this.name) return { kind: 'ended' }
      await request(client)
      return { kind: 'answered', report }
    } catch (error) {
      if (error instanceof HearsayError && error.code !== 'ERR_INVALID_ARGUMENT') return { kind: 'silent' }
      throw error
    } finally {
      await client.close()
    }
  }
}

/** A client would keep dialling until its timeout, and could not tell an ended process from a frozen one. */
function isPortClosed({ hostname, port }: URL): Promise<boolean> {
  return new Promise((resolve) => {
    const host = hostname.replace(/^\[|\]$/g, '')
    const socket = createConnection({ host, port: Number(port), timeout: REPORT_WAIT_MS })
    const finish = (isClosed: boolean): void => {
      socket.destroy()
      resolve(isClosed)
    }
    socket.on('connect', () => finish(false))
    socket.on('timeout', () => finish(false))
    socket.on('error', ({ code }: NodeJS.ErrnoException) => finish(code === 'ECONNREFUSED'))
  })
}
