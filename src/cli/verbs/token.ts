/**
 * `hearsay token`: creates a token with limited rights. With the secret, it signs the token locally. With only a token,
 * it asks a node to derive a narrower one.
 */

import { issueToken } from '../../access/delegation.ts'
import type { Rights } from '../../access/rights.ts'
import { readSecrets, type Secrets } from '../../access/secret.ts'
import { claimsOf } from '../../access/token.ts'
import { toMs } from '../../client/calls/time-span.ts'
import type { TokenOptions } from '../../client/store/store.ts'
import { CLUSTER_DEFAULT } from '../../core/model/cluster-name.ts'
import { prefixWords } from '../../diagnosis/key-history.ts'
import { moment } from '../../diagnosis/words.ts'
import { restrictStdout } from '../command/redirected-output.ts'
import { givenSecrets } from '../command/remote-flags.ts'
import { defineVerb, usage, type Verb } from '../command/verb.ts'
import type { VerbIo } from '../command/verb-io.ts'
import { CLIENT_FLAGS, clientOf } from '../connection/node-client.ts'
import type { AccessArgs } from '../io/io.ts'
import { plain } from '../terminal/style.ts'

const LONGEST_MS = 400 * 86_400_000

export const token: Verb = defineVerb({
  name: 'token',
  summary: 'Create an access token for some of the keys.',
  details:
    'Prints an access token for a program or person that should not have the secret of the cluster. Programs pass it to `connect` as `token`, and commands read it from HEARSAY_TOKEN. `hearsay revoke` revokes tokens before they expire.\n\nWith the secret in HEARSAY_SECRET_FILE or HEARSAY_SECRET, this command signs the token itself, whatever HEARSAY_TOKEN allows. With only a token in HEARSAY_TOKEN, it asks a node to derive a narrower token. The new name must be under the current one, such as shop/ada under shop, and the new token cannot have more rights or expire later.',
  flags: {
    name: {
      type: 'string',
      isTypedOnly: true,
      describe: 'name of the holder, for `hearsay revoke`; slashes form a hierarchy, as in shop/ada',
    },
    read: {
      type: 'list',
      default: [],
      isTypedOnly: true,
      takesEmpty: true,
      grantsPrefixes: true,
      describe: "prefixes of keys that the holder may read; '' for all keys",
    },
    write: {
      type: 'list',
      default: [],
      isTypedOnly: true,
      takesEmpty: true,
      grantsPrefixes: true,
      describe: "prefixes of keys that the holder may write and read; '' for all keys",
      ifEmpty: 'the token may write all keys',
    },
    status: {
      type: 'boolean',
      default: false,
      isTypedOnly: true,
      describe: 'the holder may see the status and the members',
    },
    admin: { type: 'boolean', default: false, isTypedOnly: true, describe: 'the holder may do everything' },
    ttl: {
      type: 'string',
      default: '1h',
      describe: 'lifetime of the token, with a unit: 10m, 2h, 90d; at most 400d',
      parse: toLifetime,
    },
    ...CLIENT_FLAGS,
    cluster: {
      ...CLIENT_FLAGS.cluster,
      describe: `name of the cluster in which the token is valid (default: ${CLUSTER_DEFAULT})`,
      ifEmpty: 'the token may be for another cluster than you intend',
    },
  },
  examples: [
    ['hearsay token --name shop --read config/ --write carts/ --ttl 90d', 'a service that needs two parts'],
    ['hearsay token --name grafana --status --ttl 400d', 'a monitor'],
    ['hearsay token --name ada --admin --ttl 8h', 'an operator, for a day'],
  ],
  run: async (args, _, io) => {
    const { name, read, write, status, admin, ttl: lifetime } = args
    if (name === undefined) throw usage('set --name to the holder of the token')
    if (read.length + write.length === 0 && !status && !admin)
      throw usage('a token needs a right: set --read, --write, --status or --admin')
    if (admin && read.length + write.length > 0)
      throw usage('--admin allows everything on all keys; omit it to limit the token, or omit --read and --write')
    if (lifetime.warning !== undefined) io.warn(lifetime.warning)
    // `--status --read ''` is the usual token for a viewer of the dashboard.
    if (read.includes('') && !status) io.warn('--read is empty, so the token may read all keys')
    const rights: TokenOptions = { name, read, write, status, admin, ttl: lifetime.ms }
    const secrets = signingSecrets(args, io)
    const made =
      secrets === undefined
        ? await (await clientOf(args, io)).token(rights)
        : issueToken(JSON.stringify(rights), undefined, {
            cluster: args.cluster || CLUSTER_DEFAULT,
            secrets,
            nowMs: Date.now(),
          })
    const { cluster = '', endMs = 0 } = claimsOf(made) ?? {}
    // A token for the status alone reveals no data, and its file is usually read by the user of a monitor.
    if (admin || read.length + write.length > 0) restrictStdout(io, 'credentials')
    await io.result({ token: made, name, cluster, expiresAt: endMs }, made)
    if (!io.stderr.isTerminal || args.json) return
    io.tell(`for cluster ${plain(cluster)}, until ${moment(endMs)}`)
    io.tell(plain(`the holder may ${rightsWords(args)}`))
  },
})

/** The secret signs even beside a token, so that a shell can replace its expired one. `undefined` means to ask a node. */
function signingSecrets(args: AccessArgs, io: VerbIo): Secrets | undefined {
  const text = givenSecrets(args)
  if (text === undefined) return undefined
  const secrets = readSecrets(text, 'HEARSAY_SECRET')
  if (args.token === undefined) return secrets
  if (secrets.all.length === 0) return undefined
  const variable = args.secretFile === undefined ? 'HEARSAY_SECRET' : 'HEARSAY_SECRET_FILE'
  io.warn(`the secret signs this token, so HEARSAY_TOKEN does not limit it; to derive it, run without ${variable}`)
  return secrets
}

function rightsWords({ read, write, status, admin }: Omit<Rights, 'name'>): string {
  if (admin) return 'do everything'
  const keysOf = (prefixes: readonly string[]): string =>
    prefixes.includes('') ? 'all keys' : `keys that begin with ${prefixWords(prefixes)}`
  const rights: string[] = []
  if (read.length > 0) rights.push(`read ${keysOf(read)}`)
  if (write.length > 0) rights.push(`read and write ${keysOf(write)}`)
  if (status) rights.push('see the status')
  return rights.join('; ')
}

interface Lifetime {
  /** `undefined` for the default. */
  readonly ms?: number
  readonly warning?: string
}

/** `put` reads `HEARSAY_TTL` too, so the variable may be meant only for values. */
function toLifetime(text: string, label: string): Lifetime {
  if (label !== 'HEARSAY_TTL') return { ms: toMs(label, text, LONGEST_MS) }
  const ms = toMs(label, text, Number.MAX_SAFE_INTEGER)
  if (ms > LONGEST_MS)
    return { warning: 'HEARSAY_TTL is above the 400 days that a token can last, so this one lasts an hour' }
  return { ms, warning: `HEARSAY_TTL sets the lifetime of this token to ${text}; pass --ttl to choose it explicitly` }
}
