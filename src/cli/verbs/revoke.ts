/**
 * `hearsay revoke`: invalidates the tokens of a name before they expire. The revocation is an ordinary key, which is
 * replicated to all nodes. It expires once every token that it covers has expired.
 */

import { REVOKED_PREFIX } from '../../access/revocation.ts'
import { AHEAD_SECONDS_MAX, claimsOf, isTokenName } from '../../access/token.ts'
import { latestMsOf, missesItsAim, revokeTokens } from '../../client/revoke.ts'
import { invalidArgument } from '../../core/errors.ts'
import { quoteWord, urlFlag } from '../../diagnosis/advised-commands.ts'
import { duration, moment } from '../../diagnosis/words.ts'
import { defineVerb, usage, type Verb } from '../command/verb.ts'
import { ACK_FLAG, ackLines, CLIENT_FLAGS, clientOf } from '../connection/node-client.ts'
import { EXIT } from '../io/exit-codes.ts'
import { confirm, YES_FLAG } from '../terminal/confirm.ts'
import { plain } from '../terminal/style.ts'

export const revoke: Verb = defineVerb({
  name: 'revoke',
  summary: 'Revoke the tokens of a name.',
  details:
    'Revokes all existing tokens of NAME and of the names under it, and closes their connections. To allow for clock differences, it also revokes tokens that `hearsay token` creates within the next minute, so use another name for a token that you need immediately. Tokens created later are valid, so also stop whatever issues them. NAME is not a pattern: if it ends in * or /, the command revokes only that literal name, and exits with code 2. A partitioned node learns of the revocation when it reconnects. The command writes the key hearsay/revoked/NAME, and needs the secret or a token with the right `admin`.',
  operands: [{ name: 'NAME', describe: 'name of the tokens; revoking shop also revokes shop/ada' }],
  flags: { ...YES_FLAG, ...ACK_FLAG, ...CLIENT_FLAGS },
  examples: [
    ['hearsay revoke shop/ada', 'one user of a service'],
    ['hearsay revoke shop --ack all', 'a service and all its users, once all nodes know it'],
  ],
  run: async (args, [name = ''], io) => {
    if (!isTokenName(name)) throw usage('the name of a token has 1 to 256 characters')
    const { ack } = args
    const warning = nameWarning(name, io.typedUrl)
    if (warning !== undefined) io.warn(warning)
    if (!(await confirm(`end all present tokens of ${name} and of the names below it`, args.yes, io))) return EXIT.no
    const client = await clientOf(args, io)
    const status = await client.admin.status()
    const aheadMs = Date.now() - latestMsOf(status)
    const { validFromMs, acks } = await revokeTokens(client, name, status, { ack })
    if (missesItsAim(name)) throw invalidArgument('the tokens that you probably mean are still valid')
    const words = [`revoked ${plain(name)}`, ...ackLines(ack, acks)].join(', ')
    await io.result({ revoked: name, validFrom: validFromMs, acks: ack && acks }, words)
    if (aheadMs > AHEAD_SECONDS_MAX * 1_000) io.warn(fastClockWarning(REVOKED_PREFIX + name, aheadMs))
    if (!args.json && validFromMs !== undefined)
      io.tell(`\`hearsay token\` makes valid tokens of this name again from ${moment(validFromMs)} on`)
    return EXIT.ok
  },
})

/** The name is never corrected: `shop/$USER` with an unset variable must not revoke all users of the shop. */
function nameWarning(name: string, url: string | undefined): string | undefined {
  if (claimsOf(name) !== undefined)
    return 'NAME is a token, which stays valid; pass the --name that it was created with'
  const literal = `this revokes only tokens with the literal name ${JSON.stringify(name)}`
  const meant = name.replace(/^[\s/]+|[\s/*]+$/g, '')
  if (meant === '' || /[*,]/.test(meant)) return `${literal}; NAME is neither a pattern nor a list`
  if (meant === name) return undefined
  const words = ['hearsay revoke']
  if (url !== undefined) words.push(urlFlag(url))
  if (meant.startsWith('-')) words.push('--')
  words.push(quoteWord(meant))
  return `${literal}; to revoke ${meant} and all names below it, run \`${words.join(' ')}\``
}

/**
 * A token issued earlier by a fast clock is indistinguishable from one issued later by a correct clock, so the operator
 * has to decide.
 */
function fastClockWarning(key: string, aheadMs: number): string {
  const seconds = Math.ceil(Date.now() / 1_000)
  return `the clock of this machine is ${duration(aheadMs)} ahead of the nodes, so tokens that were issued here and are not valid yet are not revoked. To revoke them too, and to refuse new tokens of this name for as long, set the key ${plain(key)} to ${seconds} with \`hearsay put\``
}
