/**
 * A command that shows and changes the flags of `typed-flags.ts`. It uses the node at `HEARSAY_URL`, by
 * default the first one of `npm start`. After `npm run build`:
 *
 *   node dist/scripts/examples/flags-tool.js change '{"searchHost":"search-2","searchPort":9201}'
 *   node dist/scripts/examples/flags-tool.js show
 */

import { connect } from 'hearsay/client'
import { changeFlags, DEFAULTS, type Flags, isCurrent, openFlags, readFlag } from './typed-flags.ts'

const [verb, argument = ''] = process.argv.slice(2)
const kv = connect(process.env.HEARSAY_URL ?? 'ws://127.0.0.1:7070')

async function show(): Promise<void> {
  const flags = await openFlags(kv)
  for (const name of Object.keys(DEFAULTS) as (keyof Flags)[]) console.log(`${name}: ${readFlag(flags, name)}`)
  if (!(await isCurrent(kv, flags))) console.log('These flags may be outdated.')
}

try {
  if (verb === 'show') await show()
  else if (verb === 'change') await changeFlags(kv, JSON.parse(argument))
  else throw new Error('expected show, or change JSON')
} finally {
  await kv.close()
}
