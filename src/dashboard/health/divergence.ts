/** Tells the reader of the Keys view that other nodes may hold different values than the one that is shown. */

import { namesOrCount } from '../../diagnosis/words.ts'
import type { NodeReport } from '../picture/cluster-graph.ts'
import { reachabilityOf } from './reachability.ts'

/** `shown`: the node whose keys the page shows. Returns `undefined` while it can reach all nodes that may be running. */
export function divergenceNote(nodes: readonly NodeReport[], shown: string): string | undefined {
  const { sides, missing } = reachabilityOf(nodes)
  if (!sides.flat().includes(shown)) return undefined
  const lead = `These are the keys of ${shown}, which cannot reach`
  const beyond = sides.filter((side) => !side.includes(shown)).flat()
  if (beyond.length > 0)
    return `${lead} ${namesOrCount(beyond)}. Keys and values may differ on the other side of the partition.`
  // Outside the demo, a partition usually hides the other side from the server of the page too.
  const silent = missing.filter(({ status }) => status === 'dead' || status === 'suspect').map(({ name }) => name)
  if (silent.length === 0) return undefined
  return `${lead} ${namesOrCount(silent)}. If the cause is a partition, keys and values may differ on the other side.`
}
