/** `hearsay voters`: shows and names the members that decide on leases and agreed calls. */

import { isLoopback } from '../../access/host-name.ts'
import type { Client } from '../../client/client.ts'
import { FIRST_VOTERS_RISK } from '../../core/election/base/advice.ts'
import { VOTES_MAX } from '../../core/election/base/election-ports.ts'
import { HearsayError } from '../../core/errors.ts'
import { heldLeases, minorityWarning } from '../../diagnosis/voters.ts'
import { defineVerb, usage, type Verb } from '../command/verb.ts'
import type { VerbIo } from '../command/verb-io.ts'
import { CLIENT_FLAGS, clientOf, statusesOf } from '../connection/node-client.ts'
import { EXIT } from '../io/exit-codes.ts'
import type { RemoteArgs } from '../io/io.ts'
import { confirm, YES_FLAG } from '../terminal/confirm.ts'
import { plain } from '../terminal/style.ts'

export const voters: Verb = defineVerb({
  name: 'voters',
  summary: 'Show or name the members that decide on leases and agreed calls.',
  details:
    'Shows the voters, and who holds which lease. Leader election, locks and agreed calls need a quorum of the voters. A cluster selects its own at its first agreed call, and they follow its members through deployments, crashes and scaling. Unless the nodes have the option zone, all voters may be in one region.\n\n`set` configures fixed voters instead: 1, 3, 5 or 7 members that fail independently and keep their data on disk. `auto` returns to automatic selection. Both keep all leases and saved state. `replace` gives the seat of a voter to another member, and needs the other voters to be healthy. A voter that has lost its disk recovers from the others without a command.\n\nOn a node that is cut off from its cluster and knows no voters, `set` and `auto` can create a second set of voters, which can grant the same lease or unique key twice. `set` warns if its node reaches no majority.\n\nUse `set --again` only after a majority of the voters have lost their disks. It always creates a second set, so first stop the former voters that you do not name. It ends all leases, and leases and agreed calls pause for about 80 s.',
  operands: [
    {
      name: 'WHAT',
      describe: 'set, auto or replace (default: show the voters)',
      optional: true,
      choices: ['set', 'auto', 'replace'],
    },
    { name: 'NAME', describe: 'names of members', optional: true, many: true },
  ],
  flags: {
    again: { type: 'boolean', default: false, describe: 'set: create a second set of voters, to replace a lost one' },
    ...YES_FLAG,
    ...CLIENT_FLAGS,
  },
  examples: [
    ['hearsay voters set n1 n2 n3', 'from now on two of these three grant a lease'],
    ['hearsay voters', 'show them, and who holds which lease'],
    ['hearsay voters auto', 'from now on the voters follow the members'],
    ['hearsay voters replace n2 n4', 'n4 votes instead of n2'],
  ],
  run: async (args, [what, ...names], io) => {
    const client = await clientOf(args, io)
    if (args.again && what !== 'set') throw usage('--again belongs to `hearsay voters set`')
    if (what === 'set') {
      await warnOfMinority(client, args.again, io)
      const loss = 'give up the former voters, with all leases and the state saved under them'
      if (args.again && !(await confirm(loss, args.yes, io))) return EXIT.no
      await client.admin.setVoters(names, { again: args.again })
      if (args.again)
        io.tell(
          'Leases that the former voters granted end within a minute. The new voters decide on leases and agreed calls after about 80 s.',
        )
    } else if (what === 'auto') {
      if (names.length > 0) throw usage('`hearsay voters auto` takes no names')
      await client.admin.autoVoters()
    } else if (what === 'replace') {
      const [former, next, ...more] = names
      if (former === undefined || next === undefined || more.length > 0)
        throw usage('`hearsay voters set NAME…` or `hearsay voters replace FORMER NEXT`')
      await client.admin.replaceVoter(former, next)
    } else if (what !== undefined) throw usage(`voters takes set, auto or replace, not ${JSON.stringify(what)}`)
    return show(client, args, io)
  },
})

/** Without --again, a node that knows voters changes them only with their quorum, which is safe on any side. */
async function warnOfMinority({ admin }: Pick<Client<unknown>, 'admin'>, isAgain: boolean, io: VerbIo): Promise<void> {
  const members = await admin.members()
  const status = await admin.status()
  const createsVoters = isAgain || status.voters.length === 0
  const warning = createsVoters ? minorityWarning({ status, members }) : undefined
  if (warning !== undefined) io.warn(warning)
}

async function show(
  { admin }: Pick<Client<unknown>, 'admin'>,
  args: RemoteArgs & { readonly json: boolean },
  io: VerbIo,
): Promise<number> {
  const [{ voters: names = [] }, members] = await Promise.all([admin.status(), admin.members()])
  const all = names.map((name) => {
    const { status = 'forgotten', address = '' } = members.find((member) => member.name === name) ?? {}
    return { name, status, address }
  })
  if (all.length === 0 && !args.json)
    throw new HearsayError(
      'ERR_NO_VOTERS',
      `no voters are set: the first agreed call selects them, or run \`hearsay voters auto\`, or \`hearsay voters set NAME…\` for fixed ones; ${FIRST_VOTERS_RISK}`,
    )
  const answers = await statusesOf(all, args, io)
  const holders = new Set(heldLeases(names, answers).map(({ holder }) => holder))
  const others = members.filter(({ name }) => holders.has(name) && !names.includes(name))
  const leases = heldLeases(names, [...answers, ...(await statusesOf(others, args, io))])
  const isLearning = (name: string): boolean => answers.some((answer) => answer.name === name && !answer.isVoting)
  const lines = all.map(
    ({ name, status }) => `${plain(name)}  ${status}${isLearning(name) ? ', but does not vote yet' : ''}`,
  )
  for (const { name, holder, token, client } of leases) {
    const who = client === undefined || isLoopback(client) ? holder : `${client} through ${holder}`
    lines.push(`${plain(name)}  held by ${plain(who)} with token ${token}`)
  }
  if (answers.some((answer) => answer.leases.length === VOTES_MAX))
    lines.push(`There may be more: each voter names ${VOTES_MAX} leases.`)
  const json = all.map(({ name, status }) => ({ name, status }))
  await io.result(json, ...lines)
  return EXIT.ok
}
