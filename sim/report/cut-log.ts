/**
 * Finds out which nodes were cut off, from the cuts that the network really made. So it covers the faults of a plan, the
 * partitions of a program and those of the simulator alike. A running node is cut off while it is outside the largest
 * group of nodes that can reach each other, directly or through others. If no group is the largest, all nodes are.
 */

import type { EventOf, Isolation } from '../history/recording.ts'
import type { Disturbance } from '../network/disturbance.ts'

interface Cut {
  readonly between: Disturbance['between']
  readonly fromMs: number
  toMs: number
}

export class CutLog {
  readonly #cuts: Cut[] = []

  /**
   * Returns the function that records the end of the cut. The links between `nodes` are evaluated now, because `between`
   * may no longer know a node that has been removed by the end of the run.
   */
  begin(between: Disturbance['between'], nodes: readonly string[], fromMs: number): (toMs: number) => void {
    const unreachable = new Map(nodes.map((from) => [from, new Set(nodes.filter((to) => between(from, to)))]))
    const isCut = (from: string, to: string): boolean => unreachable.get(from)?.has(to) === true || between(from, to)
    const cut: Cut = { between: isCut, fromMs, toMs: Number.POSITIVE_INFINITY }
    this.#cuts.push(cut)
    return (toMs) => {
      cut.toMs = Math.min(cut.toMs, toMs)
    }
  }

  /** `processes` must be sorted by time. */
  isolations(processes: readonly EventOf<'process'>[], endedMs: number): Isolation[] {
    const changesMs = [
      ...this.#cuts.flatMap(({ fromMs, toMs }) => [fromMs, toMs]),
      ...processes.map(({ atMs }) => atMs),
    ]
    const timesMs = [...new Set(changesMs)].filter((ms) => ms < endedMs).sort((a, b) => a - b)
    const isolations: Isolation[] = []
    /** Node → the index of its latest isolation. */
    const latest = new Map<string, number>()
    for (const [i, fromMs] of timesMs.entries()) {
      const toMs = timesMs[i + 1] ?? endedMs
      for (const node of this.#cutOffAt(fromMs, processes)) {
        const index = latest.get(node) ?? -1
        const before = isolations[index]
        if (before?.toMs === fromMs) isolations[index] = { ...before, toMs }
        else latest.set(node, isolations.push({ node, fromMs, toMs }) - 1)
      }
    }
    return isolations
  }

  #cutOffAt(ms: number, processes: readonly EventOf<'process'>[]): readonly string[] {
    const cuts = this.#cuts.filter(({ fromMs, toMs }) => fromMs <= ms && ms < toMs)
    if (cuts.length === 0) return []
    const isLinked = (a: string, b: string): boolean => !cuts.some(({ between }) => between(a, b) || between(b, a))
    const groups = groupsOf(runningAt(ms, processes), isLinked).sort((a, b) => b.length - a.length)
    const [largest = [], second = []] = groups
    return groups.slice(largest.length > second.length ? 1 : 0).flat()
  }
}

function runningAt(ms: number, processes: readonly EventOf<'process'>[]): readonly string[] {
  const states = new Map(processes.filter(({ atMs }) => atMs <= ms).map(({ node, state }) => [node, state]))
  return [...states].filter(([, state]) => state !== 'down').map(([node]) => node)
}

/** The connected components of the nodes. */
function groupsOf(nodes: readonly string[], isLinked: (a: string, b: string) => boolean): string[][] {
  let groups: string[][] = []
  for (const node of nodes) {
    const reached = groups.filter((group) => group.some((other) => isLinked(node, other)))
    groups = [...groups.filter((group) => !reached.includes(group)), [...reached.flat(), node]]
  }
  return groups
}
