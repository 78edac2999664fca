/** Which voters an automatic list should have, and how soon. */

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { chooseVoters, type Eligible, type VoterCondition } from '../../../src/core/election/changes/voter-choice.ts'

/** A capital letter is a node with a disk. Later letters are younger. */
const nodeOf = (name: string, zone = ''): Eligible => ({
  name,
  hasDisk: name === name.toUpperCase(),
  zone,
  birth: name.toLowerCase().charCodeAt(0),
})

function choose(voters: Readonly<Record<string, VoterCondition>>, spares: string): string {
  const all = Object.entries(voters).map(([name, condition]) => ({ ...nodeOf(name), condition }))
  const present = all.filter(({ condition }) => condition === 'present')
  const choice = chooseVoters(all, [...present, ...Array.from(spares, (name) => nodeOf(name))])
  return choice === undefined ? 'stay' : `${choice.nodes.toSorted().join('')} ${choice.isUrgent ? 'now' : 'later'}`
}

describe('the choice of voters', () => {
  it.each<[string, Record<string, VoterCondition>, string, string]>([
    ['keeps healthy voters', { a: 'present', b: 'present', c: 'present' }, 'de', 'stay'],
    [
      'gives the seat of a retiring voter to the youngest member',
      { a: 'retiring', b: 'present', c: 'present' },
      'de',
      'bce now',
    ],
    ['shrinks when a voter retires without a spare', { a: 'retiring', b: 'present', c: 'present' }, '', 'c now'],
    ['waits for a crashed voter before it shrinks', { a: 'gone', b: 'present', c: 'present' }, '', 'c later'],
    ['waits for a voter with a disk', { A: 'away', B: 'present', C: 'present' }, 'D', 'BCD later'],
    ['does not shrink for a voter that may return', { A: 'away', B: 'present', C: 'present' }, '', 'stay'],
    ['shrinks when a second voter stops', { A: 'stopped', B: 'stopped', C: 'present' }, 'de', 'C now'],
    ['moves no seat from a disk into memory for a restart', { A: 'stopped', B: 'present', C: 'present' }, 'd', 'stay'],
    ['moves a seat from memory to a disk', { a: 'present', b: 'present', c: 'present' }, 'D', 'Dbc later'],
    ['grows to three', { a: 'present' }, 'bc', 'abc now'],
    ['grows from a disk only onto disks', { A: 'present' }, 'Bc', 'stay'],
    ['has no answer when all nodes stop', { a: 'retiring', b: 'retiring', c: 'retiring' }, '', 'stay'],
  ])('%s', (_, voters, spares, expected) => {
    expect(choose(voters, spares)).toBe(expected)
  })

  it('spreads the voters over the zones', () => {
    const nodes = [nodeOf('a', 'x'), nodeOf('b', 'x'), nodeOf('c', 'x'), nodeOf('d', 'y'), nodeOf('e', 'z')]
    const voters = nodes.slice(0, 3).map((node) => ({ ...node, condition: 'present' as const }))
    expect(chooseVoters(voters, nodes)).toEqual({ nodes: ['c', 'e', 'd'], isUrgent: false })
  })

  it('is stable after one change if the membership stays the same', async () => {
    const someNode = fc.record({ hasDisk: fc.boolean(), zone: fc.constantFrom('', 'x', 'y', 'z'), birth: fc.nat(3) })
    const someCluster = fc.array(someNode, { minLength: 3, maxLength: 8 })
    const law = fc.property(someCluster, fc.constantFrom(1, 3), (drawn, size) => {
      const nodes = drawn.map((node, at) => ({ ...node, name: `n${at}` }))
      const asVoters = (some: readonly Eligible[]) => some.map((node) => ({ ...node, condition: 'present' as const }))
      const choice = chooseVoters(asVoters(nodes.slice(0, size)), nodes)
      if (choice === undefined) return
      const next = nodes.filter(({ name }) => choice.nodes.includes(name))
      expect(chooseVoters(asVoters(next), nodes)).toBeUndefined()
    })
    await fc.assert(law)
  })
})
