/**
 * Decides who may use a node over HTTP: by the token in the header `Authorization: Bearer …`, or because the node lets
 * everybody in. No page of another site may do so. A page whose owner has pointed a name of theirs to this node sends no
 * `Origin` with its reads, and over plain HTTP no `Sec-Fetch-Site` either. So it looks like any program, and the name of
 * the host must be one that no stranger can own. Only requests for metrics may come by any name: Prometheus uses the name
 * of a service, and such a page would learn the names of nodes and some counts, but no key and no value.
 */

import { type PageRule, pageOfHost } from '../access/pages.ts'
import { notAllowed, type Rights } from '../access/rights.ts'
import { HearsayError } from '../core/errors.ts'
import type { Clock, Logger, Timers } from '../core/ports.ts'
import type { HostApi } from '../host/host-api.ts'
import { SessionAccess, TIMER_MS_MAX } from '../server/session-access.ts'
import type { HttpAnswer, HttpRequest } from '../transport/http-requests.ts'
import { errorAnswer } from './http-error.ts'

export interface HttpAccessOptions {
  readonly api: HostApi
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
  readonly pageRule: PageRule
}

/** The present rights of the client of one request. */
export interface Admitted {
  readonly rights: Rights
  /** For an answer that goes on: calls `ended` when the client may no longer use the node. */
  follow(ended: () => void): void
  close(): void
}

/**
 * Returns the refusal if the client may not use the node. Otherwise the caller must call `close` once. `byAnyName`: the
 * answer holds nothing of the users' data.
 */
type Admit = (request: HttpRequest, byAnyName: boolean) => Admitted | HttpAnswer

/** Returns the check of the requests to one node. */
export function httpAccess(options: HttpAccessOptions): Admit {
  return ({ headers, link }, byAnyName) => {
    const { host, authorization = '' } = headers
    const token = /^Bearer +(\S+)$/i.exec(authorization)?.[1]
    // Requests without a host have HTTP/1.0, which no browser speaks.
    const page = link.page ?? (byAnyName || host === undefined ? undefined : pageOfHost(host, options.pageRule))
    let end = (): void => {}
    const changed = (): void => {
      if (access.admitAgain() !== undefined) end()
    }
    const { remote, secretId } = link
    const access = new SessionAccess({ ...options, link: { remote, secretId, page }, changed })
    const refusal = access.admit(token)
    if (refusal !== undefined) {
      access.close()
      const hasSecrets = options.api.access.secrets().all.length > 0
      const needsToken = token === undefined && hasSecrets
      const refusedName = hasSecrets || link.page !== undefined ? undefined : page?.origin
      const words = needsToken
        ? 'this node needs a token: send the header Authorization: Bearer TOKEN'
        : refusedName === undefined
          ? refusal
          : `this node has no secret, so it refuses unknown host names to prevent DNS rebinding: use its address, or add ${refusedName} to its option pages (HEARSAY_PAGES)`
      return errorAnswer(new HearsayError('ERR_NOT_ALLOWED', words), needsToken || token !== undefined ? 401 : 403)
    }
    let cancel = (): void => {}
    return {
      get rights() {
        return access.rights
      },
      follow: (ended) => {
        end = ended
        // A timer may fire a moment before the clock has reached the end of the token. The answer would never end then.
        const wait = (): void => {
          const { leftMs } = access
          // A token that ends later ends with the next request.
          if (leftMs >= TIMER_MS_MAX) return
          cancel = options.timers.after(Math.max(1, leftMs), () => (access.leftMs > 0 ? wait() : changed()))
        }
        wait()
      },
      close: () => {
        cancel()
        access.close()
      },
    }
  }
}

/** Throws `ERR_NOT_ALLOWED` unless the client may see the state of nodes. */
export function checkStatusRight({ status, admin }: Rights): void {
  if (!status && !admin) throw notAllowed('seeing the status of nodes')
}
