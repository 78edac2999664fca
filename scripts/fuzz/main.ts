/**
 * `npm run fuzz -- <part> [options]`: feeds invalid bytes to a node. `wire` sends mutated frames to a running node.
 * `log` opens data folders with flipped bits, cut files and random mutations. The exit code is 1 after any failure;
 * each failure is printed with the command that reproduces it.
 */

import yargs from 'yargs'
import { hideBin } from 'yargs/helpers'
import { runPart } from '../support/part.ts'
import { fuzzLog, LOG_PARTS } from './log.ts'
import { wire } from './wire.ts'

await yargs(hideBin(process.argv))
  .scriptName('npm run fuzz --')
  .command(
    ['wire', '$0'],
    'send mutated frames to a running node, as clients and as peers',
    {
      frames: { type: 'number', default: 200_000, describe: 'number of mutated frames' },
      seed: { type: 'number', default: 1, describe: 'seed of the mutations' },
      links: { type: 'number', default: 16, describe: 'number of concurrent connections' },
    },
    (argv) => runPart(wire(argv)),
  )
  .command(
    'log [part]',
    'open damaged data folders: flipped bits, cut files and random mutations',
    (flags) =>
      flags
        .positional('part', { choices: LOG_PARTS, describe: 'run only this part' })
        .option('seed', { type: 'number', default: 1, describe: 'seed of the log and of the mutations' })
        .option('bytes', { type: 'number', default: 74_000, describe: 'flips, cuts: size of the log, bytes' })
        .option('every', {
          type: 'number',
          describe:
            'flips, cuts: open the whole folder only for every n-th bit (default 61) or byte (default 7); 1 takes most of an hour',
        })
        .option('count', { type: 'number', describe: 'number of cases (default: 20000 mutations, all flips and cuts)' })
        .option('from', { type: 'number', default: 0, describe: 'number of the first case' })
        .option('jobs', { type: 'number', default: 1, describe: 'threads' }),
    (argv) => runPart(fuzzLog(argv)),
  )
  .strict()
  .parseAsync()
