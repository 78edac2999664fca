/** The steps that stories about absent members share. */

import type { Change } from '../../../src/core/model/write-request.ts'
import { keysOf } from '../memory/short-memory.ts'
import { linkAll, type ReplicaBench, runHeartbeats, unlinkAll } from '../replica-bench.ts'

type Side = readonly ReplicaBench[]

export const HOUR_MS = 3_600_000

/** Cuts the links between the two sides. */
export function separate(left: Side, right: Side): void {
  for (const one of left) for (const other of right) unlinkAll(one, other)
}

/** Runs heartbeats on sides that do not reach each other, so that their clocks stay together. */
export function runApart(count: number, ...sides: readonly Side[]): void {
  for (const side of sides) {
    runHeartbeats(count, ...side)
    for (const node of side) node.sent = []
  }
}

/** Links the two sides again, and gives them time to catch up. */
export function heal(left: Side, right: Side): void {
  for (const one of left) for (const other of right) linkAll(one, other)
  runHeartbeats(12, ...left, ...right)
}

/** The changes that add this many members to a set. The first letter of an element gives its type. */
export function additionsTo(key: string, count: number, prefix = ''): Change[] {
  return keysOf(`m${prefix}`, count).map((element) => ({ kind: 'putElement', key, element, value: new Uint8Array(0) }))
}

/** The names of the nodes on which readers find a value of any type under the key. */
export function holdersOf(key: string, ...nodes: Side): string[] {
  return nodes.filter((node) => node.read(key) !== undefined || node.value(key).size > 0).map(({ name }) => name)
}
