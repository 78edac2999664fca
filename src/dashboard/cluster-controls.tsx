/** Breaks a local cluster on purpose: cuts and heals the network, kills, restarts and pauses the chosen nodes. */

import type { JSX } from 'preact'
import { useContext, useRef, useState } from 'preact/hooks'
import { listWords } from '../diagnosis/words.ts'
import { call } from './parts/server-call.ts'
import { Access } from './parts/use-client.ts'

type ClusterOrder =
  | { readonly do: 'cut'; readonly nodes: readonly string[] }
  | { readonly do: 'heal' }
  | { readonly do: (typeof NODE_ORDERS)[number][0]; readonly node: string }

interface Orders {
  /** Orders wait for those before them. */
  readonly give: (...orders: readonly ClusterOrder[]) => void
  /** Tells the reader why an order cannot be given. */
  readonly refuse: (words: string) => void
  /** The answers to the latest orders, or why there was none. */
  readonly words: string
}

export function useOrders(): Orders {
  const { token } = useContext(Access)
  const [words, setWords] = useState('')
  const latest = useRef(Promise.resolve())
  const carryOut = async (orders: readonly ClusterOrder[]): Promise<void> => {
    const answers: string[] = []
    for (const order of orders) {
      const { answer, failure } = await call<{ words: string }>('control', token, order)
      answers.push(answer?.words ?? failure?.message ?? '')
      if (failure !== undefined) break
    }
    setWords(answers.join(' '))
  }
  const give = (...orders: readonly ClusterOrder[]): void => {
    latest.current = latest.current.then(() => carryOut(orders))
  }
  return { give, refuse: setWords, words }
}

const NODE_ORDERS = [
  ['write', 'Write'],
  ['kill', 'Kill'],
  ['restart', 'Restart'],
  ['pause', 'Pause'],
] as const

export function ClusterControls({
  orders: { give, refuse, words },
  chosen,
  canCut,
}: {
  readonly orders: Orders
  readonly chosen: readonly string[]
  readonly canCut: boolean
}): JSX.Element {
  const names = <span class="hidden">{listWords(chosen)}</span>
  const order = (isPossible: boolean, ...orders: readonly ClusterOrder[]): void => {
    if (isPossible) give(...orders)
    else
      refuse(
        chosen.length === 0 ? 'Choose a node first.' : 'A partition needs a node on each side. Select fewer nodes.',
      )
  }
  return (
    <>
      <p class="buttons">
        <button type="button" aria-disabled={!canCut} onClick={() => order(canCut, { do: 'cut', nodes: chosen })}>
          Cut off {names}
        </button>
        <button type="button" onClick={() => give({ do: 'heal' })}>
          Heal the network
        </button>
        {NODE_ORDERS.map(([kind, label]) => (
          <button
            key={kind}
            type="button"
            aria-disabled={chosen.length === 0}
            onClick={() => order(chosen.length > 0, ...chosen.map((node) => ({ do: kind, node })))}
          >
            {label} {names}
          </button>
        ))}
      </p>
      <p role="status">
        {words === '' ? 'Draw a line between the nodes to cut the network, or choose nodes first.' : words}
      </p>
    </>
  )
}
