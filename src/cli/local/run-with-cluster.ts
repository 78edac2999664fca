/** `hearsay local run`: runs a command while a cluster exists. It adds nothing to the standard output. */

import { checkClusterOptions, type LocalClusterOptions } from '../../local/cluster-options.ts'
import { openGroup } from '../../local/open-group.ts'
import type { VerbIo } from '../command/verb-io.ts'
import type { RunningCommand } from '../elect/running-command.ts'
import { forwardSignals, startCommand } from '../elect/start-command.ts'
import { EXIT_BY_SIGNAL, type StopSignal } from '../io/exit-codes.ts'
import { acceptActions } from './action-channel.ts'

/** These variables describe another cluster. The command would fail with them, or reach that cluster. */
const OF_OTHER_CLUSTER = /^HEARSAY_(SEEDS|CLUSTER|SECRET|SECRET_FILE|TOKEN|DATA_DIR)$/

/** Resolves with the exit code of the command. The cluster ends with the verb. */
export async function runWithCluster(
  command: readonly string[],
  options: LocalClusterOptions,
  io: VerbIo,
): Promise<number> {
  let running: RunningCommand | undefined
  let firstSignal: StopSignal | undefined
  io.onStop((signal) => {
    running?.kill(firstSignal === undefined ? signal : 'SIGKILL')
    firstSignal ??= signal
  }, 'twice')
  const { group, dir, close } = await openGroup(checkClusterOptions(options), (name, why) => io.warn(`${name} ${why}`))
  io.defer(close)
  io.defer(await acceptActions(group, dir))
  if (firstSignal !== undefined) return EXIT_BY_SIGNAL[firstSignal]
  const inherited = Object.fromEntries(Object.entries(io.env).filter(([name]) => !OF_OTHER_CLUSTER.test(name)))
  running = startCommand(command, { ...inherited, HEARSAY_URL: group.places.map(({ url }) => url).join() }, io)
  forwardSignals(() => running, io)
  return running.ended()
}
