/** `hearsay lease-states`: lists and deletes the state that holders of leases have saved. */

import type { Client } from '../../client/client.ts'
import { PURGE_LEASE } from '../../core/election/base/deleted-state.ts'
import { HearsayError } from '../../core/errors.ts'
import { count, size } from '../../diagnosis/words.ts'
import { defineVerb, usage, type Verb } from '../command/verb.ts'
import type { VerbIo } from '../command/verb-io.ts'
import { CLIENT_FLAGS, clientOf } from '../connection/node-client.ts'
import { EXIT } from '../io/exit-codes.ts'
import { confirmStrictly, YES_FLAG } from '../terminal/confirm.ts'
import { headedTable, plain } from '../terminal/style.ts'

/** Each delete holds a lease, of which a client has at most 256. */
const DELETES_AT_ONCE = 50

export const leaseStates: Verb = defineVerb({
  name: 'lease-states',
  summary: 'List or delete the saved states of leases.',
  details:
    'The voters keep the state that the holder of a lease has saved, and the last run of a job with `elect --once-in`, until it is deleted. Without an operand, this command lists the leases that have such a state.\n\n`del` deletes states, so the next holder finds none, and a job with --once-in can run again at once. Fencing tokens keep increasing. The state of a lease that somebody holds is not deleted: the command deletes the others, and exits with code 4.\n\nThe voters remember deleted states until there are thousands. `purge` makes them forget these a little over a minute later, which pauses leases and agreed calls briefly. It is needed only before a downgrade.',
  operands: [
    { name: 'WHAT', describe: 'del or purge (default: list the states)', optional: true, choices: ['del', 'purge'] },
    { name: 'NAME', describe: 'names of leases', optional: true, many: true },
  ],
  flags: {
    // A variable that is meant for keys must not select what is deleted.
    prefix: { type: 'string', isTypedOnly: true, describe: 'only leases whose names begin with this' },
    ...YES_FLAG,
    ...CLIENT_FLAGS,
  },
  hints: {
    ERR_OVERLOADED: '`hearsay doctor` shows whether leases or deleted states are at their limit; retry later',
    ERR_PROTOCOL: '`hearsay doctor` shows which nodes run another version',
  },
  examples: [
    ['hearsay lease-states --prefix nightly/', 'list the states below nightly/'],
    ['hearsay lease-states del report', 'delete one state'],
    ['hearsay lease-states del --prefix nightly/', 'delete all states below nightly/, after a confirmation'],
  ],
  run: async (args, [what, ...typed], io) => {
    const { prefix, json, timeout } = args
    checkGiven(what, typed, prefix)
    const client = await clientOf(args, io)
    if (what === 'purge') {
      await client.deleteLeaseState(PURGE_LEASE, { timeout })
      await io.result({ isRequested: true }, 'the voters will forget deleted states in about 70 s, if all are running')
      return EXIT.ok
    }
    const found = typed.length > 0 ? [] : await client.leaseStates({ prefix, timeout })
    if (what === undefined) {
      const rows = found.map(({ name, bytes }) => [plain(name), size(bytes)])
      if (json) await io.print(...found)
      else if (found.length === 0)
        io.tell(`no lease${prefix ? ` below ${JSON.stringify(prefix)}` : ''} has a saved state`)
      else await io.print(...headedTable([['NAME', 'SIZE'], ...rows], io.paint))
      return EXIT.ok
    }
    const question = `delete ${count(found.length, 'saved state')} below ${JSON.stringify(prefix)}`
    if (found.length > 0 && !(await confirmStrictly(question, args.yes, io))) {
      io.tell('nothing was deleted')
      return EXIT.no
    }
    const names = [...new Set(typed), ...found.map(({ name }) => name)]
    const { deleted, held } = await deleteAll(client, names, timeout, io)
    await io.result({ count: deleted, held }, `deleted ${count(deleted, 'saved state')}`)
    if (typed.length > 0 && deleted + held.length === 0)
      io.tell('no lease with such a name has a saved state; to delete all states below a prefix, use --prefix')
    if (held.length === 0) return EXIT.ok
    const which = held.length === 1 ? held[0] : `${held[0]} and ${count(held.length - 1, 'other lease')}`
    throw new HearsayError('ERR_LEASE_HELD', `the state of ${which} was not deleted, because it is in use`)
  },
})

function checkGiven(what: string | undefined, names: readonly string[], prefix: string | undefined): void {
  if (what === undefined) return
  if (what === 'purge') {
    if (prefix !== undefined || names.length > 0) throw usage('lease-states purge takes neither names nor --prefix')
    return
  }
  if (what !== 'del')
    throw usage(`lease-states takes del or purge, not ${JSON.stringify(what)}; to list some states, use --prefix`)
  if (prefix === undefined && names.length === 0) throw usage('lease-states del needs NAME…, or --prefix')
  if (prefix !== undefined && names.length > 0) throw usage('lease-states del takes names or --prefix, not both')
  // An unset variable in a script becomes an empty prefix.
  if (prefix === '') throw usage('--prefix is empty: that would delete all states')
}

/** Skips the leases that are held: their holders need the state, and would save it again. */
async function deleteAll(
  client: Client<Uint8Array>,
  names: readonly string[],
  timeout: number,
  io: VerbIo,
): Promise<{ readonly deleted: number; readonly held: readonly string[] }> {
  const held: string[] = []
  let deleted = 0
  const deleteOne = async (name: string): Promise<void> => {
    try {
      const hadState = await client.deleteLeaseState(name, { timeout: 0 }).catch((error: HearsayError) => {
        // The voters may be slow, or busy with a change.
        if (error.code !== 'ERR_NO_MAJORITY') throw error
        return client.deleteLeaseState(name, { timeout })
      })
      if (hadState) deleted++
    } catch (error) {
      if ((error as HearsayError).code !== 'ERR_LEASE_HELD') throw error
      held.push(name)
    }
  }
  for (let at = 0; at < names.length; at += DELETES_AT_ONCE) {
    io.progress(() => `deleted ${count(deleted, 'saved state')} of ${names.length.toLocaleString('en-US')}`)
    await Promise.all(names.slice(at, at + DELETES_AT_ONCE).map(deleteOne))
  }
  return { deleted, held: held.sort() }
}
