/** Fault injection for the demo cluster: partitions and heals the network, and kills, restarts or pauses nodes. */

import type { JSX } from 'preact'
import { useContext, useRef, useState } from 'preact/hooks'
import { listWords } from '../diagnosis/words.ts'
import { call } from './parts/server-call.ts'
import { Access } from './parts/use-client.ts'

type ClusterCommand =
  | { readonly do: 'cut'; readonly nodes: readonly string[] }
  | { readonly do: 'heal' }
  | { readonly do: (typeof NODE_COMMANDS)[number][0]; readonly node: string }

interface Commands {
  /** Queues commands, which run one at a time. */
  readonly send: (...commands: readonly ClusterCommand[]) => void
  /** Shows why a command cannot run. */
  readonly refuse: (message: string) => void
  /** The result of the latest commands, or their error. */
  readonly message: string
}

export function useCommands(): Commands {
  const { token } = useContext(Access)
  const [message, setMessage] = useState('')
  const latest = useRef(Promise.resolve())
  const execute = async (commands: readonly ClusterCommand[]): Promise<void> => {
    const answers: string[] = []
    for (const command of commands) {
      const { answer, failure } = await call<{ words: string }>('control', token, command)
      answers.push(answer?.words ?? failure?.message ?? '')
      if (failure !== undefined) break
    }
    setMessage(answers.join(' '))
  }
  const send = (...commands: readonly ClusterCommand[]): void => {
    latest.current = latest.current.then(() => execute(commands))
  }
  return { send, refuse: setMessage, message }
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
