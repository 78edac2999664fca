/**
 * I20: a forgotten run stays forgotten. The checker reads the forgotten runs from the log of each node, over all its
 * restarts. Only a later run of the same name may become a member again.
 */

import { compareRuns, nameOf, type OriginId, parseOrigin } from '../../../src/core/model/origin.ts'
import type { LogRecord } from '../../../src/core/protocol/log-record.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import { Violation } from '../../history/violation.ts'
import { type Checker, type Scene, serving } from '../../oracle/checker.ts'

/** Name → the latest forgotten run of that name. */
type Marks = Map<string, OriginId>

export function forgottenRuns({ nodes, ledger }: Scene): Checker {
  /** Node → the forgotten runs in its log. */
  const marks = new Map<string, Marks>()
  const checker: Checker = {
    id: 'I20',
    rule: 'a node never accepts a forgotten run as a member again, whatever messages arrive late and however often the node restarts',
    handles: { effects: ['forgottenRuns'] },
    stepped({ name }, _now, _input, effects) {
      for (const effect of effects) if (effect.kind === 'append') note(name, effect.record)
    },
    sample() {
      for (const { node } of serving(nodes)) check(node)
    },
    crashed({ name }) {
      marks.delete(name)
      for (const record of ledger.durableRecordsOf(name)) note(name, record)
    },
    replayed(node) {
      check(node)
    },
  }
  const note = (name: string, record: LogRecord): void => {
    if (record.kind !== 'forgottenRuns') return
    const ofNode = marks.getOrInsertComputed(name, () => new Map())
    for (const mark of record.runs) {
      const before = ofNode.get(nameOf(mark))
      if (before === undefined || isUpTo(before, mark)) ofNode.set(nameOf(mark), mark)
    }
  }
  const check = ({ name, host }: SimNode): void => {
    for (const [one, mark] of marks.get(name) ?? []) {
      const run = host?.replica.members.get(one)?.heartbeat.origin
      if (run !== undefined && isUpTo(run, mark))
        throw new Violation(checker, `${name} has forgotten ${mark}, but has ${run} as a member`)
    }
  }
  return checker
}

/** Whether `run` is the forgotten run or an earlier run of its name. */
function isUpTo(run: OriginId, mark: OriginId): boolean {
  const [mine, theirs] = [parseOrigin(run), parseOrigin(mark)]
  return mine !== undefined && theirs !== undefined && compareRuns(mine, theirs) <= 0
}
