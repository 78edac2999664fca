/**
 * A command that shows, changes and rolls back the flags of `typed-flags.ts`. It uses the node at `HEARSAY_URL`, by
 * default the first one of `npm start`. After `npm run build`:
 *
 *   node dist/scripts/examples/flags-tool.js change ada '{"searchHost":"search-2","searchPort":9201}'   prints an id
 *   node dist/scripts/examples/flags-tool.js show
 *   node dist/scripts/examples/flags-tool.js rollback bob ID
 *   node dist/scripts/examples/flags-tool.js history
 */

import { connect } from 'hearsay/client'
import {
  changeFlags,
  DEFAULTS,
  type Flags,
  isCurrent,
  openFlags,
  readFlag,
  readHistory,
  rollBack,
} from './typed-flags.ts'

const [verb, author = '', argument = ''] = process.argv.slice(2)
const kv = connect(process.env.HEARSAY_URL ?? 'ws://127.0.0.1:7070')

async function show(): Promise<void> {
  const flags = await openFlags(kv)
  for (const name of Object.keys(DEFAULTS) as (keyof Flags)[]) console.log(`${name}: ${readFlag(flags, name)}`)
  if (!(await isCurrent(kv, flags))) console.log('These flags may be outdated.')
}

async function showHistory(): Promise<void> {
  for (const { id, at, author, before, after } of await readHistory(kv))
    console.log(`${id} ${at} ${author}: ${JSON.stringify(before)} -> ${JSON.stringify(after)}`)
}

try {
  if (verb === 'show') await show()
  else if (verb === 'history') await showHistory()
  else if (verb === 'change') console.log(await changeFlags(kv, author, JSON.parse(argument)))
  else if (verb === 'rollback') console.log(await rollBack(kv, author, argument))
  else throw new Error('expected show, history, change AUTHOR JSON or rollback AUTHOR ID')
} finally {
  await kv.close()
}
