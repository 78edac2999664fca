/** Starts a user's command in the way of this platform, for `hearsay elect` and `hearsay local run`. */

import type { VerbIo } from '../command/verb-io.ts'
import { plain } from '../terminal/style.ts'
import { CommandGroup, passSignals } from './command-group.ts'
import { CommandTree } from './command-tree.ts'
import type { RunningCommand } from './running-command.ts'

const IS_WINDOWS: boolean = process.platform === 'win32'

export function startCommand(command: readonly string[], env: NodeJS.ProcessEnv, io: VerbIo): RunningCommand {
  const onKillFailed = (reason: string): void =>
    io.tell(`hearsay: processes that the command has started may still run, because taskkill failed: ${plain(reason)}`)
  const onLeftovers = (): void => io.tell('hearsay: the command has ended; stopping the processes that it left')
  if (IS_WINDOWS) return new CommandTree(command, env, onKillFailed)
  return new CommandGroup(command, env, io.stdin.isTTY === true, onLeftovers)
}

/** Forwards non-terminating signals to the current command until the verb ends. */
export function forwardSignals(current: () => RunningCommand | undefined, io: VerbIo): void {
  const currentGroup = (): CommandGroup | undefined => {
    const command = current()
    return command instanceof CommandGroup ? command : undefined
  }
  if (!IS_WINDOWS) io.defer(passSignals(currentGroup))
}
