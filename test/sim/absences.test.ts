/** A forgotten member excuses a lost write only if it really was away, and a cut-off node does not excuse the others' touches. */

import { expect, it } from 'vitest'
import { Absences } from '../../sim/oracle/absences.ts'
import { cluster } from '../core/clusters.ts'

const FORGET_AFTER_MS = 20_000
const NOW_MS = 30_000

/** Three nodes that all heard each other at time 0. */
function trio() {
  const [a, b, c] = cluster(['a', 'b', 'c'] as const)
  const nodes = { a, b, c }
  type Name = keyof typeof nodes
  const absences = new Absences()
  absences.follow({ forgetAfterMs: FORGET_AFTER_MS }, () => false)
  const talk = (nowMs: number, ...names: readonly Name[]): void => {
    for (const name of names) {
      nodes[name].advance(1_200)
      absences.stepped(name, nodes[name].replica, { kind: 'turn' }, nowMs)
    }
    for (const from of names) {
      const message = { heartbeat: nodes[from].replica.heartbeat, body: { kind: 'gossip', updates: [] } } as const
      for (const to of names.filter((name) => name !== from))
        absences.stepped(to, nodes[to].replica, { kind: 'message', from, message }, nowMs)
    }
  }
  /** The verdict on `name`, after `node` has forgotten it and all others except `members`. */
  const verdictOn = (name: Name, node: Name, ...members: readonly Name[]): string => {
    const kept = [node, ...members]
    const runs = [a, b, c].filter((one) => !kept.includes(one.name as Name)).map(({ origin }) => origin)
    absences.forgot(node, runs, runs)
    return absences.of(node, new Map(kept.map((one) => [one, nodes[one].origin]))).get(name)?.kind ?? 'away'
  }
  talk(0, 'a', 'b', 'c')
  return { nodes, absences, talk, verdictOn }
}

it('a member that a majority has not heard for forgetAfterMs was away', () => {
  const { talk, verdictOn } = trio()
  talk(NOW_MS, 'a', 'b')
  expect(verdictOn('c', 'a', 'b')).toBe('away')
})

it('a member that another member has heard since was forgotten prematurely', () => {
  const { talk, verdictOn } = trio()
  talk(NOW_MS - FORGET_AFTER_MS / 2, 'a', 'b')
  talk(NOW_MS, 'a', 'c')
  expect(verdictOn('b', 'c', 'a')).toBe('premature')
})

it('a node that hears nobody must spare values for the others', () => {
  const { talk, verdictOn } = trio()
  talk(NOW_MS, 'a', 'b')
  expect(verdictOn('a', 'c')).toBe('missed')
})

it('a member that an operator has forgotten was away, however recently it was heard', () => {
  const { nodes, absences, verdictOn } = trio()
  absences.stepped('a', nodes.a.replica, { kind: 'forget', name: 'c', op: 1 }, 1_000)
  expect(verdictOn('c', 'a', 'b')).toBe('away')
})
