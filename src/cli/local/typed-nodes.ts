/** Names of nodes and sides of a partition as people type them, at the prompt of the demo and in `hearsay local`. */

import type { LocalNode } from '../../local/local-node.ts'
import type { NodeGroup, Sides } from '../../local/node-group.ts'
import { usage } from '../command/verb.ts'

/** Throws `ERR_USAGE`. */
export function nodeOf(cluster: NodeGroup, name: string, cure = ''): LocalNode {
  const node = cluster.find(name)
  if (node !== undefined) return node
  throw usage(`no node is named ${JSON.stringify(name)}; the nodes are ${cluster.names.join(', ')}${cure}`)
}

/** Parses `n1,n2 | n3`. The nodes that it does not name form a further side. Throws `ERR_USAGE`. */
export function parseSides(text: string, cluster: NodeGroup, example: string): Sides {
  const sides = text
    .split('|')
    .map((side) => side.split(/[\s,]+/).filter((name) => name !== ''))
    .filter((side) => side.length > 0)
  const named = sides.flat()
  for (const name of named) nodeOf(cluster, name)
  const twice = named.find((name, index) => named.indexOf(name) !== index)
  if (twice !== undefined) throw usage(`${twice} can be on one side only`)
  const others = cluster.names.filter((name) => !named.includes(name))
  if (named.length > 0 && others.length > 0) sides.push(others)
  if (sides.length < 2) throw usage(`a partition needs two sides or more, as in: ${example}`)
  return sides
}

export function formatSides(sides: Sides): string {
  return sides.map((side) => side.join(',')).join(' | ')
}
