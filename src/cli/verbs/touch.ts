/** `hearsay touch`: sets when a value expires. Exit code 1 if the key does not exist. */

import { toMs } from '../../client/calls/time-span.ts'
import { TTL_MS_MAX } from '../../wire/encoding/limits.ts'
import { defineVerb, usage, type Verb } from '../command/verb.ts'
import { ACK_FLAG, CLIENT_FLAGS, clientOf, printWritten } from '../connection/node-client.ts'
import { EXIT } from '../io/exit-codes.ts'

export const touch: Verb = defineVerb({
  name: 'touch',
  summary: 'Set when a value expires.',
  details:
    'A touch never undoes a delete or another write, even one made concurrently on another node. If there are several touches, the latest wins. Exit code 1 if the key does not exist.',
  operands: [{ name: 'KEY', describe: 'the key' }],
  flags: {
    ttl: {
      type: 'string',
      describe: 'time until the value expires, with a unit: 500ms, 30s, 10m, 2h, 7d; never: it does not expire',
      parse: (text: string, flag: string) => (text === 'never' ? null : toMs(flag, text, TTL_MS_MAX)),
    },
    ...ACK_FLAG,
    ...CLIENT_FLAGS,
  },
  examples: [
    ['hearsay touch session/7 --ttl 30m', 'the session ends in half an hour'],
    ['hearsay touch session/7 --ttl never', 'the session does not end by itself'],
  ],
  run: async (args, [key = ''], io) => {
    if (args.ttl === undefined) throw usage('touch needs --ttl with a duration, or with never')
    const written = await (await clientOf(args, io)).touch(key, { ttl: args.ttl, ack: args.ack })
    if (written === undefined) return io.missing(key)
    await printWritten(key, written, args.ack, io)
    return EXIT.ok
  },
})
