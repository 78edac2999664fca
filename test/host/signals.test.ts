/** Signals over links between some of the nodes: each node hears each signal at most once. */

import { describe, expect, it } from 'vitest'
import { Signals } from '../../src/host/messages/signals.ts'

/** Nodes with one letter as their name, and links between these pairs of letters. */
function cluster(...pairs: readonly string[]) {
  const names = [...new Set(pairs.join(''))]
  const heard: string[] = []
  let sent = 0
  const peersOf = (name: string): string[] =>
    pairs.flatMap((pair) => (pair.includes(name) ? pair.replace(name, '') : []))
  const nodes = new Map<string, Signals>()
  for (const name of names) {
    const signals = new Signals({
      author: () => `${name}/1/0/0123456789`,
      peers: () => peersOf(name),
      members: () => names.filter((other) => other !== name),
      forwardsTo: () => true,
      hasRoomFor: () => true,
      send(signal, to) {
        for (const peer of to) {
          sent++
          nodes.get(peer)?.received(name, signal)
        }
      },
    })
    signals.listen((from, content) =>
      heard.push(`${name} hears ${content.kind === 'question' && content.channels} of ${from}`),
    )
    nodes.set(name, signals)
  }
  return {
    heard,
    send(from: string, text: string, to?: string) {
      nodes.get(from)?.send({ kind: 'question', number: 1, isShard: false, channels: [text] }, to)
      return sent
    },
  }
}

describe('a signal', () => {
  it('goes to each peer once where all nodes have links to each other', () => {
    const { send, heard } = cluster('ab', 'ac', 'bc')
    expect(send('a', 'x')).toBe(2)
    expect(heard).toEqual(['b hears x of a', 'c hears x of a'])
    expect(send('b', 'y', 'c')).toBe(3)
    expect(heard.slice(2)).toEqual(['c hears y of b'])
  })

  it('is relayed if some nodes are not linked, and reaches each node once', () => {
    const { send, heard } = cluster('ab', 'bc', 'cd', 'da')
    send('a', 'x')
    send('a', 'y')
    expect(heard.toSorted()).toEqual(
      ['b', 'c', 'd'].flatMap((name) => [`${name} hears x of a`, `${name} hears y of a`]),
    )
  })
})
