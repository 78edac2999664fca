/** `connect` for programs that know the cluster's secrets, such as nodes and operator tools. The secrets may change. */

import { issueToken } from '../access/delegation.ts'
import type { Access, Secrets } from '../access/secret.ts'
import { CLUSTER_DEFAULT } from '../core/model/cluster-name.ts'
import { systemTimers } from '../platform/clock.ts'
import { createWsTransport } from '../transport/ws-transport.ts'
import { type Connect, connectOver } from './client.ts'
import { CLIENT_LINK } from './connection/connection.ts'

/** Each connection authenticates with one of the current secrets. */
export function connectWith(access: Access): Connect {
  const transport = createWsTransport(CLIENT_LINK, access)
  return (urls, options = {}) => {
    const needsToken = access.secrets().all.length > 0 && [urls].flat().some((url) => `${url}`.startsWith('wss:'))
    const token = options.token ?? (needsToken ? () => operatorToken(access.secrets(), options.cluster) : undefined)
    return connectOver({ transport, afterTurn: systemTimers.afterTurn })(urls, { ...options, token })
  }
}

/** Over `wss://` there is no pre-shared key, so the client signs a token to prove the secret without sending it. */
function operatorToken(secrets: Secrets, cluster: string | undefined): string {
  const issuer = { cluster: cluster || CLUSTER_DEFAULT, secrets, nowMs: Date.now() }
  return issueToken(JSON.stringify({ name: 'secret', admin: true }), undefined, issuer)
}
