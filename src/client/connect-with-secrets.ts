/** `connect` for programs that hold the secrets of a cluster, as nodes and operators do. The secrets may change. */

import { issueToken } from '../access/delegation.ts'
import type { Access, Secrets } from '../access/secret.ts'
import { CLUSTER_DEFAULT } from '../core/model/cluster-name.ts'
import { systemTimers } from '../platform/clock.ts'
import { createWsTransport } from '../transport/ws-transport.ts'
import { type Connect, connectOver } from './client.ts'
import { CLIENT_LINK } from './connection/connection.ts'

/** Each connection proves one of the present secrets. */
export function connectWith(access: Access): Connect {
  const transport = createWsTransport(CLIENT_LINK, access)
  return (urls, options = {}) => {
    const needsToken = access.secrets().all.length > 0 && [urls].flat().some((url) => `${url}`.startsWith('wss:'))
    const token = options.token ?? (needsToken ? () => operatorToken(access.secrets(), options.cluster) : undefined)
    return connectOver({ transport, afterTurn: systemTimers.afterTurn })(urls, { ...options, token })
  }
}

/** Proves the secret to a node behind a proxy or a certificate. The secret itself must not travel. */
function operatorToken(secrets: Secrets, cluster: string | undefined): string {
  const issuer = { cluster: cluster || CLUSTER_DEFAULT, secrets, nowMs: Date.now() }
  return issueToken(JSON.stringify({ name: 'secret', admin: true }), undefined, issuer)
}
