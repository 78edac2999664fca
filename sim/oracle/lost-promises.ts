/** Which voters have lost promises through a fault of the plan, and have not recovered them yet. */

import type { Step } from '../plan/plan.ts'
import { type Scene, serving } from './checker.ts'

const LOSING_FAULTS: ReadonlySet<string> = new Set([
  'emptyDisk',
  'oldImage',
  'clonedDisk',
  'bitRot',
  'misdirected',
  'cutFile',
  'lyingSync',
])

export function votersWithoutPromises({ plan, ledger, nodes }: Scene): readonly string[] {
  const { steps, isDiskless = false } = plan
  const losesPromises = ({ kind }: Step): boolean => LOSING_FAULTS.has(kind) || (isDiskless && kind === 'crash')
  const struck = new Set(steps.flatMap((step) => (losesPromises(step) && 'node' in step ? [step.node] : [])))
  const lists = Array.from(serving(nodes), ({ replica }) => replica.voting.election.seats.holders)
  const isListKnown = lists.length > 0 && lists.every((holders) => holders.length > 0)
  const mayHaveSeat = (name: string): boolean =>
    isListKnown ? lists.flat().some(({ node }) => node === name) : ledger.voters.has(name)
  return [...ledger.unrecovered].filter((name) => struck.has(name) && mayHaveSeat(name))
}
