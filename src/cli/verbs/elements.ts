/**
 * `hearsay field`, `insert`, `score` and `drop`: change single fields and members of maps, sets and rankings. Each verb
 * sends only its own change, so it loses no concurrent change of a program.
 */

import { mergedTypeAt } from '../../client/merged-type.ts'
import { invalidArgument } from '../../core/errors.ts'
import { parseJson } from '../../core/model/json-text.ts'
import { defineVerb, usage, type Verb } from '../command/verb.ts'
import { CLIENT_FLAGS, clientOf } from '../connection/node-client.ts'
import { EXIT } from '../io/exit-codes.ts'
import { CODEC_FLAG } from '../terminal/value-form.ts'
import { typedValue, unknownValue, VALUE_OPERAND } from './put.ts'

const KEY = { name: 'KEY', describe: 'the key' }

export const field: Verb = defineVerb({
  name: 'field',
  summary: 'Set a field of a map.',
  operands: [KEY, { name: 'FIELD', describe: 'the name of the field' }, VALUE_OPERAND],
  flags: { ...CODEC_FLAG, ...CLIENT_FLAGS },
  examples: [['hearsay field cart/ada milk 2', 'the other fields stay; VALUE is read as by `hearsay put`']],
  run: async (args, [key = '', name = '', value = ''], io) => {
    const { stored, warn } = await typedValue(value, args.codec, io)
    const map = (await clientOf(args, io)).map(key)
    const old = await map.get(name).catch(unknownValue)
    await map.set(name, stored)
    warn(old)
    await io.result({ key, field: name })
  },
})

export const insert: Verb = defineVerb({
  name: 'insert',
  summary: 'Add members to a set.',
  operands: [KEY, { name: 'MEMBER', describe: 'texts to add', many: true }],
  flags: CLIENT_FLAGS,
  examples: [['hearsay insert banned eve mallory', 'the other members stay']],
  run: async (args, [key = '', ...members], io) => {
    await (await clientOf(args, io)).set(key).add(...members)
    await io.result({ key, inserted: members })
  },
})

export const score: Verb = defineVerb({
  name: 'score',
  summary: 'Set the score of a member of a ranking.',
  operands: [KEY, { name: 'MEMBER', describe: 'the member' }, { name: 'SCORE', describe: 'a number' }],
  flags: CLIENT_FLAGS,
  examples: [['hearsay score board ada 12.5', 'the other scores stay']],
  run: async (args, [key = '', member = '', typed = ''], io) => {
    const points = parseJson(typed)
    if (typeof points !== 'number') throw usage(`score takes a number such as 12.5, not ${JSON.stringify(typed)}`)
    await (await clientOf(args, io)).ranking(key).set(member, points)
    await io.result({ key, member, score: points })
  },
})

export const drop: Verb = defineVerb({
  name: 'drop',
  summary: 'Remove fields of a map, or members of a set or ranking.',
  details: 'A missing field or member is not an error. Exit code 1 if the key does not exist.',
  operands: [KEY, { name: 'MEMBER', describe: 'fields or members to remove', many: true }],
  flags: CLIENT_FLAGS,
  examples: [['hearsay drop banned eve', 'the other members stay']],
  run: async (args, [key = '', ...names], io) => {
    const client = await clientOf(args, io)
    const type = await mergedTypeAt(client.admin, key)
    if (type === undefined && !(await client.has(key))) return io.missing(key)
    if (type === undefined || type === 'counter')
      throw invalidArgument(
        `${key} holds no map, set or ranking; to change a part of its value, write the whole value with \`hearsay put\``,
      )
    const wereThere = await Promise.all(names.map((name) => client[type](key).delete(name)))
    await io.result({ key, dropped: names.filter((_, at) => wereThere[at]) })
    return EXIT.ok
  },
})
