/** `hearsay memory`: shows which key prefixes use the memory of a node. */

import { MEMORY_BY_PREFIX_TIMEOUT_MS, PREFIXES_DEFAULT } from '../../client/admin.ts'
import type { PrefixMemory, PrefixMemoryReport } from '../../core/protocol/report.ts'
import { size } from '../../diagnosis/words.ts'
import { PREFIXES_MAX } from '../../wire/encoding/limits.ts'
import { defineVerb, type Verb } from '../command/verb.ts'
import { CLIENT_FLAGS, clientOf } from '../connection/node-client.ts'
import { keyText, readKey } from '../terminal/key-form.ts'
import { headedTable } from '../terminal/style.ts'

const HEAD = ['PREFIX', 'KEYS', 'MEMORY', 'SHARE', 'BACKLOG']

export const memory: Verb = defineVerb({
  name: 'memory',
  summary: 'Show which key prefixes use the memory.',
  details:
    'Groups the keys by their prefix up to the first / or : after PREFIX, and lists the largest groups. A key without such a separator forms its own group. The elements of a map, set or ranking are counted under its key. BACKLOG is the memory that deleted and expired entries use until they are garbage collected. The node reads all keys under PREFIX while it keeps serving, which takes a few seconds for millions of keys.',
  operands: [{ name: 'PREFIX', describe: 'only keys that begin with this', optional: true }],
  flags: {
    limit: {
      type: 'number',
      default: PREFIXES_DEFAULT,
      least: 1,
      most: PREFIXES_MAX,
      describe: 'maximum number of prefixes to list',
    },
    ...CLIENT_FLAGS,
    timeout: { ...CLIENT_FLAGS.timeout, default: MEMORY_BY_PREFIX_TIMEOUT_MS },
  },
  examples: [
    ['hearsay memory', 'the largest prefixes'],
    ['hearsay memory cache/ --limit 5 --json', 'one level below cache/, as JSON'],
  ],
  run: async (args, [typed = ''], io) => {
    const { admin } = await clientOf(args, io)
    const prefix = readKey(typed)
    const report = await admin.memoryByPrefix({ prefix, limit: args.limit, timeout: args.timeout })
    if (args.json) return io.print(report)
    const rows = report.largest.map((group) => row(keyText(group.prefix, io.stdout.isTerminal), group, report))
    const others = report.prefixCount - rows.length
    if (others > 0) rows.push(row(`(${others.toLocaleString('en-US')} more)`, restOf(report), report))
    await io.print(...headedTable([HEAD, ...rows, row('(total)', report, report)], io.paint))
    if (report.historyBytes !== undefined) await io.print(`the history takes another ${size(report.historyBytes)}`)
  },
})

function row(name: string, { keys, bytes, backlogBytes }: PrefixMemory, total: PrefixMemory): string[] {
  const percent = Math.round((100 * bytes) / Math.max(1, total.bytes))
  return [name, keys.toLocaleString('en-US'), size(bytes), `${percent} %`, size(backlogBytes)]
}

/** The sum of the groups that the report does not list. */
function restOf(report: PrefixMemoryReport): PrefixMemory {
  const rest = (figure: 'keys' | 'bytes' | 'backlogBytes'): number =>
    report.largest.reduce((left, group) => left - group[figure], report[figure])
  return { prefix: report.prefix, keys: rest('keys'), bytes: rest('bytes'), backlogBytes: rest('backlogBytes') }
}
