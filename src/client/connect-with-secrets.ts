/** `connect` for programs that know the cluster's secrets, such as nodes and operator tools. The secrets may change. */

import { issueToken } from '../access/delegation.ts'
import { type Access, readSecrets, type Secrets } from '../access/secret.ts'
import { HearsayError } from '../core/errors.ts'
import { CLUSTER_DEFAULT } from '../core/model/cluster-name.ts'
import type { Transport } from '../core/ports.ts'
import { systemRng, systemTimers } from '../platform/clock.ts'
import { isRegularFile, readTextFileSync } from '../platform/text-file.ts'
import { type Connect, connectOver } from './client.ts'
import { toUrls } from './node-urls.ts'

/** Each connection authenticates with one of the current secrets. `transport` must have the same `access`. */
export function connectWith(access: Access, transport: Transport): Connect {
  return (urls, options = {}) => {
    const ports = { transport, afterTurn: systemTimers.afterTurn, rng: systemRng }
    const needsToken = access.secrets().all.length > 0 && toUrls(urls).some((url) => url.startsWith('wss:'))
    if (options.token !== undefined || !needsToken) return connectOver(ports)(urls, options)
    const token = (): string => operatorToken(access.secrets(), options.cluster)
    return connectOver({ ...ports, isTokenOnlyForWss: true })(urls, { ...options, token })
  }
}

/** Over `wss://` there is no pre-shared key, so the client signs a token to prove the secret without sending it. */
function operatorToken(secrets: Secrets, cluster: string | undefined): string {
  const issuer = { cluster: cluster || CLUSTER_DEFAULT, secrets, nowMs: Date.now() }
  return issueToken(JSON.stringify({ name: 'secret', admin: true }), undefined, issuer)
}

/** Reads the secret file again for each connection, so that a client outlasts a rotation of the secret. */
export function reloadingAccess(initial: string, path: string | undefined): Access {
  let secrets = readSecrets(initial, 'secret')
  // A pipe can be read only once.
  const isReloadable = path !== undefined && isRegularFile(path)
  return {
    secrets() {
      try {
        if (isReloadable) secrets = readSecrets(readTextFileSync(path, 'secretFile'), 'secretFile')
      } catch (error) {
        // The file may be half written. If the previous secrets are outdated, the node's refusal is reported.
        if (!(error instanceof HearsayError)) throw error
      }
      return secrets
    },
  }
}
