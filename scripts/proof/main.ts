/**
 * `npm run proof -- [names…]`: checks with clusters of real processes what the simulator cannot, and prints the measured
 * figures. Topics are failure detection, everyday events, bounded memory, closing pages, upgrades and new secrets.
 * Without a name it runs all proofs.
 */

import yargs from 'yargs'
import { hideBin } from 'yargs/helpers'
import { messageOf, refuse, type Say, say } from '../support/part.ts'
import { Scope } from '../support/scope.ts'
import { catchUp, catchUpMixed } from './catch-up.ts'
import { death } from './death.ts'
import { FAULT_KINDS } from './memory/fault-plan.ts'
import { memory } from './memory.ts'
import { month, SHAPES } from './month.ts'
import { pages } from './pages.ts'
import { secrets } from './secrets.ts'
import { upgrade } from './upgrade.ts'

interface Proof {
  readonly about: string
  run(say: Say, scope: Scope, flags: object): Promise<void>
}

const PROOFS: Readonly<Record<string, Proof>> = {
  'catch-up': {
    about: 'a new and a returning node copy a full cache while writes use 10, 50 and 80 % of the link',
    run: catchUp,
  },
  'catch-up-mixed': {
    about: 'nodes of the latest release catch up with this version under writes, and the reverse',
    run: catchUpMixed,
  },
  death: { about: 'detection of a killed node and of a paused node, five nodes', run: death },
  memory: {
    about: 'three full caches in containers of 384 MiB endure faults and demanding clients, for 45 minutes',
    run: memory,
  },
  month: {
    about: 'an application lives through the everyday events of a few servers, of shops or of a fleet, for an hour',
    run: month,
  },
  pages: {
    about: 'notes written right before a reload, a change of page and a closed tab, in Chromium, Firefox and WebKitGTK',
    run: pages,
  },
  upgrade: {
    about: 'three nodes of the latest release are upgraded and downgraded again under load, one after the other',
    run: upgrade,
  },
  secrets: {
    about: 'three nodes of the latest release get a secret, and then another one, under writes',
    run: secrets,
  },
}

const list = Object.entries(PROOFS).map(([name, { about }]) => `${name.padEnd(14)} ${about}`)
const argv = yargs(hideBin(process.argv))
  .scriptName('proof')
  .usage(`$0 [names…]\n\n${list.join('\n')}`)
  .option('rounds', { type: 'number', describe: 'death, pages: number of faults' })
  .option('seconds', { type: 'number', describe: 'memory, month, upgrade, secrets: duration of the writes, s' })
  .option('sessions', { type: 'number', describe: 'memory: new sessions of 4 kB a second' })
  .option('cache-kb', { type: 'number', describe: 'memory: writes to the cache, kB a second' })
  .option('faults', { type: 'array', choices: FAULT_KINDS, describe: 'memory: begins with these faults' })
  .option('seed', { type: 'number', describe: 'memory, month: repeats the faults of an earlier run' })
  .option('shape', { choices: Object.keys(SHAPES), describe: 'month: the kind of cluster (default: servers)' })
  .option('plot', { type: 'string', describe: 'memory: the file for the plot, SVG (default: in the temporary folder)' })
  .strictOptions()
  .parseSync()

for (const name of argv._.length === 0 ? Object.keys(PROOFS) : argv._) {
  const proof = PROOFS[name] ?? refuse(`unknown proof: ${name}`)
  say(`${name}: ${proof.about}`)
  try {
    await using scope = new Scope()
    await proof.run((line) => say(`  ${line}`), scope, argv)
  } catch (error) {
    say(`  FAILED: ${messageOf(error)}`)
    process.exitCode = 1
  }
}
