/**
 * Authorizes HTTP requests, either by the token in `Authorization: Bearer …` or because the node is open to everybody.
 * Pages of other sites are refused.
 *
 * In a DNS rebinding attack, a page's own host name resolves to this node. Its reads then have no `Origin`, and over
 * plain HTTP no `Sec-Fetch-Site` either, so they look like those of any program. The `Host` must therefore be a name
 * that an attacker cannot own. Only metrics are served under any name, because Prometheus uses service names. They
 * reveal node names and counts, but no keys or values.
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

/** The current rights of the client that sent a request. */
export interface Admitted {
  readonly rights: Rights
  /** Set if the node could not tell yet whether the client's token is revoked. */
  readonly notReady: HearsayError | undefined
  /** For a streaming response: calls `ended` when the client loses its access. */
  follow(ended: () => void): void
  close(): void
}

/**
 * Returns an error response if the client may not use the node. Otherwise the caller must call `close` once.
 * `byAnyName` skips the host name check, for responses that contain no user data.
 */
type Admit = (request: HttpRequest, byAnyName: boolean) => Admitted | HttpAnswer

/** Returns the function that authorizes requests to one node. */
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
      notReady: access.notReady,
      get rights() {
        return access.rights
      },
      follow: (ended) => {
        end = ended
        // A timer may fire early, and a token may outlast the longest timer. The timer must then be set again.
        const wait = (): void => {
          const { leftMs } = access
          if (leftMs === Number.POSITIVE_INFINITY) return
          const delayMs = Math.min(Math.max(1, leftMs), TIMER_MS_MAX)
          cancel = options.timers.after(delayMs, () => (access.leftMs > 0 ? wait() : changed()))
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
