/**
 * `npm run chaos -- <part> [options]`: causes faults of real disks, networks and processes under real nodes on this
 * machine. Each part reports what it saw and ends with a summary line. The exit code is 1 if an acknowledged write is
 * lost, a node shows a wrong value, or a node does not recover in time. A part that this machine does not allow is
 * skipped, and says so.
 */

import yargs from 'yargs'
import { hideBin } from 'yargs/helpers'
import { crashPoints } from './crash-points.ts'
import { failingSync } from './failing-sync.ts'
import { fullDisk } from './full-disk.ts'
import { namespaces } from './namespaces.ts'
import { powerLoss } from './power-loss.ts'

await yargs(hideBin(process.argv))
  .scriptName('npm run chaos --')
  .command([crashPoints, powerLoss, fullDisk, failingSync, namespaces])
  .demandCommand(1)
  .strict()
  .parseAsync()
