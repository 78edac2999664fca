/** A real node with three writers, and the real command, each of any build. */

import { drawSecret, Secret } from '../../src/access/secret.ts'
import { signToken } from '../../src/access/token.ts'
import { type Client, connect } from '../../src/client/index.ts'
import type { Scope } from '../support/scope.ts'
import { ServedNode } from '../support/served-node.ts'
import { Subprocess } from '../support/subprocess.ts'
import type { Writer } from './random-changes.ts'

export const PREFIX = 'shop/'
/** The operator has the secret, so the history names the node as the writer of the reverts. */
export const OPERATOR = 'n1'
const WRITERS = ['ada', 'bob', 'cy']
const CLUSTER = 'reverts'
const TOKEN_SECONDS = 86_400
const CALL_TIMEOUT_MS = 120_000

export interface Stage {
  readonly operator: Client
  readonly writers: readonly Writer[]
  /** Starts a verb of the program `main` for all keys, with JSON output. */
  start(main: string, verb: string, flags: readonly string[]): Subprocess
}

/** `main` is the program of the node. */
export async function startStage(scope: Scope, main: string): Promise<Stage> {
  const secret = drawSecret()
  const env = { HEARSAY_SECRET: secret }
  const flags = ['--name', OPERATOR, '--cluster', CLUSTER, '--listen', '127.0.0.1:0', '--history-prefixes', PREFIX]
  const node = await ServedNode.start(scope, { main, flags, env })
  const [url] = await node.until(/ws:\/\/[\d.]+:\d+/)
  const clientWith = (access: { secret: string } | { token: string }): Client => {
    const client = connect(url, { ...access, discover: false, timeout: CALL_TIMEOUT_MS })
    scope.defer(() => client.close())
    return client
  }
  return {
    operator: clientWith({ secret }),
    writers: WRITERS.map((name) => ({ name, client: clientWith({ token: tokenOf(name, secret) }) })),
    start(program, verb, verbFlags) {
      const args = [program, verb, PREFIX, ...verbFlags, '--json', '--url', url]
      return scope.keep(new Subprocess(process.execPath, args, { env: { ...process.env, ...env } }))
    },
  }
}

function tokenOf(name: string, secret: string): string {
  const issuedAt = Math.floor(Date.now() / 1_000)
  const rights = { read: [], write: [PREFIX], status: false, admin: false, peer: false }
  const times = { issuedAt, firstIssuedAt: issuedAt, expiresAt: issuedAt + TOKEN_SECONDS }
  return signToken({ name, ...rights, ...times }, CLUSTER, new Secret(secret))
}
