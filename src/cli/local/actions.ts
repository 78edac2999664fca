/** The actions of `hearsay local`. They run in the process that owns the nodes, and end when they have taken effect. */

import { duration, listWords } from '../../diagnosis/words.ts'
import { startAndRecover, untilAllConverged, untilLinked, untilRecovered } from '../../local/group-waits.ts'
import type { LocalNode } from '../../local/local-node.ts'
import type { NodeGroup } from '../../local/node-group.ts'
import { convergedTimeoutOf } from '../../local/test-cluster.ts'
import { usage } from '../command/verb.ts'
import { formatSides, nodeOf, parseSides } from './typed-nodes.ts'

export interface LocalAction {
  readonly name: string
  readonly words: readonly string[]
  /** For `converged`, in ms. */
  readonly timeout?: number | undefined
}

/** Resolves with the line to print. */
export async function carryOut(action: LocalAction, group: NodeGroup): Promise<string> {
  switch (action.name) {
    case 'partition': {
      // Without a bar each word is a side, but the shell also splits `n1, n2` into two words.
      const hasBar = action.words.some((word) => word.includes('|'))
      const text = action.words.join(hasBar ? ' ' : '|').replace(/\|?,\|?/g, ',')
      await group.partition(parseSides(text, group, 'hearsay local partition n1,n2 n3'))
      await untilLinked(group)
      return `the network is cut: ${formatSides(group.sides)}`
    }
    case 'heal':
      refuseWords(action)
      await group.partition([])
      await untilRecovered(group)
      return 'the network is whole'
    case 'crash': {
      const node = onlyNode(action, group)
      await node.crash()
      return `${node.name} is down`
    }
    case 'stop': {
      const { name } = onlyNode(action, group)
      await group.stop(name)
      return `${name} is down`
    }
    case 'start': {
      const node = onlyNode(action, group)
      await startAndRecover(group, node)
      return `${node.name} is ${node.state.kind}`
    }
    case 'converged': {
      refuseWords(action)
      const limitMs = convergedTimeoutOf({ timeout: action.timeout })
      const tookMs = await untilAllConverged(group, limitMs)
      return `${listWords(group.running.map(({ name }) => name))} converged after ${duration(tookMs)}`
    }
    case 'url':
      return onlyNode(action, group).place.url
    default:
      throw usage(`this cluster does not know the action ${action.name}`)
  }
}

function onlyNode({ name, words }: LocalAction, group: NodeGroup): LocalNode {
  const [node, extra] = words
  if (node === undefined || extra !== undefined) throw usage(`${name} takes one node, as in: hearsay local ${name} n1`)
  return nodeOf(group, node)
}

function refuseWords({ name, words }: LocalAction): void {
  if (words.length > 0) throw usage(`${name} applies to all nodes; unexpected argument ${JSON.stringify(words[0])}`)
}
