/** `hearsay add`: increments a counter. Increments are merged, so none is lost in a partition. */

import { TTL_MS_MAX } from '../../wire/encoding/limits.ts'
import { spanUpTo } from '../command/flags.ts'
import { defineVerb, usage, type Verb } from '../command/verb.ts'
import { ACK_FLAG, CLIENT_FLAGS, clientOf } from '../connection/node-client.ts'

export const add: Verb = defineVerb({
  name: 'add',
  summary: 'Add to a counter, and print the total.',
  details:
    'Nodes can increment a counter concurrently, even during a partition, and their increments are merged. The printed total includes the increments that this node has received. A missing counter starts at 0.',
  operands: [
    { name: 'KEY', describe: 'the key of the counter' },
    { name: 'BY', describe: 'a whole number; default: 1. Write -- before a negative number', optional: true },
  ],
  flags: {
    ttl: {
      type: 'string',
      describe: 'time until the counter expires, if this call creates it, with a unit: 500ms, 30s, 10m, 2h, 7d',
      parse: spanUpTo(TTL_MS_MAX),
    },
    ...ACK_FLAG,
    ...CLIENT_FLAGS,
  },
  examples: [
    ['hearsay add visits', 'count a visit'],
    ['hearsay add limit/ada 5 --ttl 1m', 'add 5; the counter ends a minute after its first addition'],
  ],
  run: async (args, [key = '', by = '1'], io) => {
    if (!/^[+-]?\d+$/.test(by)) throw usage(`add takes a whole number, not ${JSON.stringify(by)}`)
    const client = await clientOf(args, io)
    const total = await client.counter(key).add(Number(by), { ttl: args.ttl, ack: args.ack })
    await io.result({ key, value: total }, String(total))
  },
})
