/** The picture of the dashboard: its layout, the partition line, and the labels of each node. */

import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import type { MemberReport, StatusReport } from '../../src/core/protocol/report.ts'
import { graphOf } from '../../src/dashboard/picture/cluster-graph.ts'
import { cutOff } from '../../src/dashboard/picture/cut-line.ts'
import { layOut } from '../../src/dashboard/picture/layout.ts'
import { truncate } from '../../src/dashboard/picture/truncate.ts'
import { memberReport } from '../support/peer.ts'
import { statusReport } from '../support/status-report.ts'

const placed = (...names: string[]) => names.map((name) => ({ name, zone: '' }))

it('places all nodes within the picture, and no two cells upon each other', async () => {
  const node = fc.record({ side: fc.nat(3), zone: fc.constantFrom('', 'east', 'west', 'north'), isShop: fc.boolean() })
  const nodes = fc.array(node, { minLength: 1, maxLength: 64 })
  await fc.assert(
    fc.property(nodes, fc.integer({ min: 290, max: 1_400 }), fc.boolean(), (all, width, isStar) => {
      const named = all.map((one, at) => ({ ...one, name: `n${at}`, isShop: isStar && one.isShop }))
      const sides = [0, 1, 2, 3]
        .map((side) => named.filter((one) => one.side === side))
        .filter(({ length }) => length > 0)
      const { positions, cell, height } = layOut(sides, width)
      expect(positions.size).toBe(all.length)
      const cells = [...positions.values()].map(({ x, y }) => ({ left: x - cell.width / 2, top: y - cell.radius }))
      for (const [at, { left, top }] of cells.entries()) {
        expect(Math.min(left, top)).toBeGreaterThanOrEqual(-0.001)
        expect(left + cell.width).toBeLessThanOrEqual(width + 0.001)
        expect(top + cell.height).toBeLessThanOrEqual(height + 0.001)
        const upon = cells
          .slice(at + 1)
          .filter(
            (other) =>
              Math.abs(other.left - left) < cell.width - 0.001 && Math.abs(other.top - top) < cell.height - 0.001,
          )
        expect(upon).toEqual([])
      }
    }),
  )
})

it('fits seven nodes on the screen of a phone', () => {
  expect(layOut([placed('a', 'b', 'c', 'd', 'e', 'f', 'g')], 331).height).toBeLessThanOrEqual(400)
})

it('sets the sides of a partition apart, with a cut between them', () => {
  const whole = layOut([placed('a', 'b', 'c')], 900)
  expect(whole.dividers).toEqual([])
  const { positions, dividers } = layOut([placed('a', 'b'), placed('c')], 900)
  expect(dividers).toHaveLength(1)
  const isLeft = (name: string) => (positions.get(name)?.x ?? 0) < (dividers[0]?.from.x ?? 0)
  // Without the cut, c is on the left.
  expect(['a', 'b', 'c'].map(isLeft)).toEqual([false, false, true])
  // On a narrow screen the sides stand below each other.
  const [below] = layOut([placed('a', 'b'), placed('c')], 300).dividers
  expect(below?.from.y).toBe(below?.to.y)
})

it('cuts off the smaller part of each side that the line divides', () => {
  const positions = new Map([
    ['a', { x: 0, y: 0 }],
    ['b', { x: 100, y: 0 }],
    ['c', { x: 50, y: 100 }],
    ['d', { x: 300, y: 0 }],
    ['e', { x: 300, y: 100 }],
  ])
  const sides = [
    ['a', 'b', 'c'],
    ['d', 'e'],
  ]
  const cut = (x: number, y: number, toX: number, toY: number) =>
    cutOff({ from: { x, y }, to: { x: toX, y: toY } }, sides, positions)
  expect(cut(-50, 50, 150, 50)).toEqual(['c'])
  expect(cut(150, 50, -50, 50)).toEqual(['c'])
  expect(cut(40, -10, 40, 10)).toEqual(['a'])
  // It crosses no connection, or only the gap between two sides.
  expect(cut(-50, -50, 150, -50)).toEqual([])
  expect(cut(200, -50, 200, 150)).toEqual([])
  expect(cut(-50, 50, 350, 50)).toEqual(['c', expect.stringMatching(/[de]/)])
})

it('shortens a label in the middle, until it fits', () => {
  const measure = (text: string) => text.length
  expect(truncate('n1', 5, measure)).toBe('n1')
  expect(truncate('eu-west-node-17', 9, measure)).toBe('eu-…de-17')
  expect(truncate('long', 0, measure)).toBe('')
})

const member = (name: string, known: Partial<MemberReport> = {}) =>
  memberReport({ name, origin: name, address: 'ws://node', linked: true, ...known })
const answer = (name: string, members: readonly MemberReport[], status: Partial<StatusReport> = {}) => ({
  name,
  status: statusReport({ name, state: 'running', keys: 1, stalenessMs: 500, zone: '', ...status }),
  members: [member(name, { self: true, linked: false }), ...members],
})

it('labels nodes that are silent, dead, behind, or hold a lease', () => {
  const lease = { name: 'nightly', holder: 'n2', number: 1, endsInMs: 1_000 }
  const seen = [member('n3', { status: 'dead', linked: false }), member('n10', { status: 'alive' })]
  const lagging = member('n2', { lagEntries: 7, lagMs: 9_000 })
  const { sides, links } = graphOf([
    { name: 'n10' },
    { name: 'n3' },
    answer('n1', [lagging, ...seen], { voters: ['n1'], leases: [lease] }),
    answer('n2', [member('n1', { lagEntries: 3, lagMs: 20 }), ...seen]),
  ])
  expect(sides.map((side) => side.map(({ name, condition, notes }) => [name, condition, ...notes]))).toEqual([
    [
      ['n1', 'up'],
      ['n2', 'up', '7 behind', 'lease nightly'],
      ['n3', 'dead', 'dead'],
      ['n10', 'silent', 'no response'],
    ],
  ])
  expect(links).toEqual([
    ['n1', 'n2'],
    ['n1', 'n10'],
    ['n10', 'n2'],
  ])
})

it('leaves a node without an answer with the side that heard from it last', () => {
  const cut = (name: string, silentMs: number) => member(name, { status: 'dead', linked: false, silentMs })
  const names = (silentAtA: number, silentAtB: number) =>
    graphOf([
      answer('a', [cut('b', 9_000), cut('c', silentAtA)]),
      answer('b', [cut('a', 9_000), cut('c', silentAtB)]),
      { name: 'c' },
    ]).sides.map((side) => side.map(({ name }) => name))
  expect(names(9_000, 4_000)).toEqual([['a'], ['b', 'c']])
  expect(names(4_010, 4_000)).toEqual([['a', 'c'], ['b']])
  expect(graphOf([{ name: 'a' }, { name: 'b' }]).sides).toHaveLength(1)
  expect(layOut(graphOf([]).sides, 900).height).toBeGreaterThan(0)
})

it('draws the shops that a hub reports, although the server of the page cannot query them', () => {
  const shops = [member('shop1', { address: '' }), member('shop2', { address: '', status: 'dead', linked: false })]
  const { sides, links } = graphOf([answer('hub', shops)])
  expect(sides.flat().map(({ name, isShop, condition }) => [name, isShop, condition])).toEqual([
    ['hub', false, 'up'],
    ['shop1', true, 'up'],
    ['shop2', true, 'dead'],
  ])
  expect(links).toEqual([['hub', 'shop1']])
})
