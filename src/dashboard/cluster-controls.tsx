/** Fault injection for the demo cluster: partitions and heals the network, and kills, restarts or pauses nodes. */

import type { JSX } from 'preact'
import { useContext, useRef, useState } from 'preact/hooks'
import { HearsayError } from '../core/errors.ts'
import { listWords } from '../diagnosis/words.ts'
import { call } from './parts/server-call.ts'
import { Access } from './parts/use-client.ts'
import type { ClusterGraph } from './picture/cluster-graph.ts'

type ClusterCommand =
  | { readonly do: 'cut'; readonly nodes: readonly string[] }
  | { readonly do: 'heal' }
  | { readonly do: (typeof NODE_COMMANDS)[number][0]; readonly node: string }

interface Commands {
  /** Queues commands, which run one at a time. */
  readonly send: (...commands: readonly ClusterCommand[]) => void
  /** Shows why a command cannot run. */
  readonly refuse: (message: string) => void
  /** The result of the latest commands, or their error, for as long as it is true. */
  readonly message: string
}

interface Reply {
  readonly words: string
  /** The command whose effect the words describe. */
  readonly command?: ClusterCommand
  /** Until then, the nodes may not have noticed the effect. On the clock of `performance.now()`. */
  unnoticedUntilMs: number
}

const NOTICE_MS = 10_000

export function useCommands(graph: ClusterGraph): Commands {
  const { token } = useContext(Access)
  const [replies, setReplies] = useState<readonly Reply[]>([])
  const latest = useRef(Promise.resolve())
  const refusal = (words: string): Reply => ({ words, unnoticedUntilMs: performance.now() + NOTICE_MS })
  const execute = async (commands: readonly ClusterCommand[]): Promise<void> => {
    const fresh: Reply[] = []
    try {
      for (const command of commands) {
        const { words } = await call<{ words: string }>('control', token, command)
        fresh.push({ words, command, unnoticedUntilMs: performance.now() + NOTICE_MS })
      }
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error
      fresh.push(refusal(error.message))
    }
    setReplies(fresh)
  }
  const send = (...commands: readonly ClusterCommand[]): void => {
    latest.current = latest.current.then(() => execute(commands))
  }
  const isNoticed = ({ command }: Reply): boolean => command !== undefined && isInEffect(command, graph)
  for (const reply of replies.filter(isNoticed)) reply.unnoticedUntilMs = 0
  const valid = replies.filter((reply) => isNoticed(reply) || performance.now() < reply.unnoticedUntilMs)
  if (valid.length < replies.length) setReplies(valid)
  return { send, refuse: (words) => setReplies([refusal(words)]), message: valid.map(({ words }) => words).join(' ') }
}

function isInEffect(command: ClusterCommand, { sides }: ClusterGraph): boolean {
  if (command.do === 'cut') return sides.length > 1
  if (command.do === 'heal') return sides.length === 1
  const isUp = sides.flat().some(({ name, condition }) => name === command.node && condition === 'up')
  return command.do === 'kill' || command.do === 'pause' ? !isUp : isUp
}

const NODE_COMMANDS = [
  ['write', 'Write'],
  ['kill', 'Kill'],
  ['restart', 'Restart'],
  ['pause', 'Pause'],
] as const

export function ClusterControls({
  commands: { send, refuse, message },
  selected,
  canCut,
}: {
  readonly commands: Commands
  readonly selected: readonly string[]
  readonly canCut: boolean
}): JSX.Element {
  const names = <span class="hidden">{listWords(selected)}</span>
  const sendIf = (isPossible: boolean, ...commands: readonly ClusterCommand[]): void => {
    if (isPossible) send(...commands)
    else
      refuse(
        selected.length === 0 ? 'Select a node first.' : 'A partition needs a node on each side. Select fewer nodes.',
      )
  }
  return (
    <>
      <p class="buttons">
        <button type="button" aria-disabled={!canCut} onClick={() => sendIf(canCut, { do: 'cut', nodes: selected })}>
          Isolate {names}
        </button>
        <button type="button" onClick={() => send({ do: 'heal' })}>
          Heal the network
        </button>
        {NODE_COMMANDS.map(([kind, label]) => (
          <button
            key={kind}
            type="button"
            aria-disabled={selected.length === 0}
            onClick={() => sendIf(selected.length > 0, ...selected.map((node) => ({ do: kind, node })))}
          >
            {label} {names}
          </button>
        ))}
      </p>
      <p role="status">
        {message === '' ? 'Drag a line between the nodes to partition the network, or select nodes first.' : message}
      </p>
    </>
  )
}
