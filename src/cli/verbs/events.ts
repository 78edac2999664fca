/** `hearsay events`: merges the recent events of all nodes into one timeline. */

import type { Admin } from '../../client/admin.ts'
import { type TimelineEvent, timelineOf } from '../../diagnosis/timeline.ts'
import { moment } from '../../diagnosis/words.ts'
import { parseTime, TIME_FORMS, type TypedTime } from '../command/typed-time.ts'
import { defineVerb, usage, type Verb } from '../command/verb.ts'
import { CLIENT_FLAGS, clientOf, tryClient } from '../connection/node-client.ts'
import { clockOfNode } from '../records/node-clock.ts'
import { type Colour, plain, table } from '../terminal/style.ts'

const HEAD = ['TIME', 'SEEN BY', 'EVENT']
const COLOURS: Readonly<Record<TimelineEvent['level'], Colour>> = { info: 'dim', warn: 'yellow', error: 'red' }

export const events: Verb = defineVerb({
  name: 'events',
  summary: 'Show recent cluster events: failed members, partitions, slow disks, wrong clocks.',
  details:
    'Each node keeps its latest 1,000 events in memory. The list combines the events of all nodes that answer, oldest first. An event that repeats in a row, or very often, is listed with a count.',
  flags: {
    since: {
      type: 'string',
      describe: `only events from this time on: ${TIME_FORMS}`,
      parse: parseTime,
    },
    ...CLIENT_FLAGS,
  },
  examples: [
    ['hearsay events', 'all that the nodes remember'],
    ['hearsay events --since 12h', 'what happened at night'],
    ['hearsay events --json', 'one JSON object per line'],
  ],
  run: async (args, _, io) => {
    const client = await clientOf(args, io)
    const members = await client.admin.members()
    const asked = members.filter(({ self, status, address }) => !self && status === 'alive' && address !== '')
    const options = { withinMs: args.since && (await msSince(args.since, client.admin)) }
    const own = { name: members.find(({ self }) => self)?.name ?? '', ...(await client.admin.history(options)) }
    // Unreachable nodes are skipped.
    const others = asked.map(({ name, address }) =>
      tryClient({ ...args, url: [address] }, io, async ({ admin }) => ({ name, ...(await admin.history(options)) })),
    )
    const timeline = timelineOf([own, ...(await Promise.all(others)).filter((other) => other !== undefined)])
    if (timeline.length === 0 && !args.json) return io.print('nothing happened')
    const rows = timeline.map(({ atMs, latestMs, nodes, text, about, times }) => [
      moment(latestMs),
      plain(nodes.join(', ')),
      plain(`${text}${about === '' ? '' : `: ${about}`}${times > 1 ? ` (${times} times since ${moment(atMs)})` : ''}`),
    ])
    const colourOf = (row: number): Colour => (row === 0 ? 'bold' : COLOURS[timeline[row - 1]?.level ?? 'info'])
    const lines = args.json ? timeline : table([HEAD, ...rows], (cell, row) => io.paint(cell, colourOf(row)))
    for (const line of lines) await io.print(line)
  },
})

async function msSince({ kind, ms }: TypedTime, admin: Admin): Promise<number> {
  if (kind === 'ago') return ms
  const clock = await clockOfNode(admin)
  const nowMs = clock()
  if (ms > nowMs) throw usage(`--since is in the future: the node's time is ${moment(nowMs)}`)
  return Math.max(1, Math.ceil(nowMs - ms))
}
