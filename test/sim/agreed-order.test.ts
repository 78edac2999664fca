/** I32 accepts the histories in which each agreed batch takes effect whole or not at all, and rejects torn ones. */

import { describe, expect, it } from 'vitest'
import { BlockedKeys } from '../../sim/checkers/values/blocked-keys.ts'
import { UndecidedCheck } from '../../sim/history/violation.ts'
import { UserVerdicts } from '../../sim/program/user-verdicts.ts'
import { scenarioPlan } from '../../sim/scenarios/index.ts'
import { check, I32, type Line, read } from './agreed-histories.ts'

const OPENING: Line = [[1, 2], { x: { writes: 'x0' }, y: { writes: 'y0' } }]
const TRANSFER = { x: { expects: 'x0', writes: 'x1' }, y: { expects: 'y0', writes: 'y1' } }

describe('after x0 and y0 were written', () => {
  it.each<[string, ...Line[]]>([
    ['a batch between two reads', [[3, 20], TRANSFER], read(4, 'x', 'x0'), read(6, 'y', 'y1')],
    ['an interrupted batch without effect', [[3], TRANSFER], read(4, 'x', 'x0'), read(6, 'y', 'y0')],
    [
      'an interrupted batch that arrives late',
      [[3], TRANSFER],
      read(4, 'x', 'x0'),
      read(6, 'y', 'y1'),
      read(8, 'x', 'x1'),
    ],
    [
      'a failed condition that has seen a batch',
      [[3], TRANSFER],
      [[4, 5], { x: { expects: 'x0', isChanged: true }, y: { expects: 'y0' } }],
      read(6, 'y', 'y1'),
    ],
    [
      'a value of a batch that expires alone',
      [[3, 4], { x: { writes: 'x1', ttlMs: 5 }, y: { writes: 'y1' } }],
      read(10, 'x', ''),
      read(12, 'y', 'y1'),
    ],
    [
      'an expiry that another key reveals first',
      [[3, 4], { x: { writes: 'x1', ttlMs: 5 } }],
      [[10, 20], { x: { expects: '' }, y: { writes: 'y1' } }],
      read(12, 'y', 'y1'),
    ],
  ])('accepts %s', (_, ...lines) => {
    expect(() => check([OPENING, ...lines])).not.toThrow()
  })

  // The calls of each single key are linearizable in all these histories.
  it.each<[string, ...Line[]]>([
    ['a batch that becomes visible key by key', [[3, 20], TRANSFER], read(4, 'x', 'x1'), read(6, 'y', 'y0')],
    [
      'an interrupted batch that loses on one key',
      [[3], TRANSFER],
      [[4, 5], { x: { expects: 'x0', writes: 'x2' } }],
      read(6, 'y', 'y1'),
    ],
    [
      'a batch of which only a part was written',
      [[3], { x: { writes: 'x1', isUnwritten: true }, y: { writes: '' } }],
      read(6, 'y', ''),
    ],
    [
      'a receipt without its transfer',
      [[3], { ...TRANSFER, z: { expects: '', writes: 'z1' } }],
      read(4, 'z', 'z1'),
      read(6, 'x', 'x0'),
    ],
    [
      'write skew',
      [[3, 6], { x: { expects: 'x0' }, y: { writes: 'y1' } }],
      [[4, 5], { x: { writes: 'x1' }, y: { expects: 'y0' } }],
    ],
    [
      'a batch that lands after its check has become false',
      [[3], { x: { expects: 'x0' }, y: { writes: 'y1' } }],
      [[4, 5], { x: { writes: 'x1' } }],
      read(6, 'y', 'y0'),
      read(8, 'y', 'y1'),
    ],
    [
      'checks of a state that never existed',
      [[3, 20], TRANSFER],
      [[4, 5], { x: { expects: 'x1' }, y: { expects: 'y0' } }],
    ],
    [
      'a failed condition that has seen half a batch',
      [[3], TRANSFER],
      [[4, 5], { x: { expects: 'x0', isChanged: true }, y: { expects: 'y0' } }],
      read(6, 'y', 'y0'),
    ],
    [
      'two batches in different orders on two keys',
      [[3, 6], { x: { writes: 'x1' }, y: { writes: 'y1' } }],
      [[4, 5], { x: { writes: 'x2' }, y: { writes: 'y2' } }],
      read(7, 'x', 'x1'),
      read(9, 'y', 'y2'),
    ],
  ])('rejects %s', (_, ...lines) => {
    expect(() => check([OPENING, ...lines])).toThrow(/the calls of x, y.* fit no order/)
  })

  it.each<[string, ...Line[]]>([
    [
      'a failed condition that names the wrong key',
      [[3, 4], { y: { writes: 'y1' } }],
      [[5, 6], { x: { expects: 'x0', isChanged: true }, y: { expects: 'y0' } }],
    ],
    [
      'a check that finds a value expired too early',
      [[3, 4], { x: { writes: 'x1', ttlMs: 50 } }],
      [[5, 6], { x: { expects: '' }, y: { expects: 'y0' } }],
    ],
  ])('rejects %s, and lists only the calls of that key', (_, ...lines) => {
    expect(() => check([OPENING, ...lines])).toThrow(/the calls of x fit no order/)
  })
})

describe('a search that gives up', () => {
  const puts = Array.from(
    { length: 10 },
    (_, at): Line => [[at, 20], { x: { writes: `x${at}` }, y: { writes: `y${at}` } }],
  )
  const tooHard = [...puts, read(21, 'x', 'x1'), read(23, 'y', 'y2')]

  it('is reported', () => {
    expect(() => check(tooHard, { detoursMax: 10 })).toThrow(UndecidedCheck)
  })

  it('hides no violation on other keys', () => {
    expect(() => check([...tooHard, read(30, 'z', 'never written')], { detoursMax: 10 })).toThrow(/of z fit no order/)
  })

  it('becomes a warning for the program of a user', () => {
    const verdicts = new UserVerdicts()
    expect(verdicts.excuses(new UndecidedCheck(I32, 'it is hard'))).toBe(true)
    expect(verdicts.warnings).toEqual(['I32 could not be checked completely, since it is hard'])
  })
})

describe('after the failure of one coordinator', () => {
  function findingFor(secondNode: string, waitedMs: number): string | undefined {
    const blockedKeys = new BlockedKeys(scenarioPlan('agreed-batches', 0))
    blockedKeys.ended({ node: 'n1', keys: ['x'], beginMs: 0, endMs: waitedMs })
    return blockedKeys.ended({ node: secondNode, keys: ['x'], beginMs: 0, endMs: waitedMs })
  }

  it('two nodes may wait for two seconds', () => {
    expect(findingFor('n2', 2_000)).toBeUndefined()
  })

  it('two nodes must not wait for three seconds', () => {
    expect(findingFor('n2', 3_000)).toMatch(/blocked for 3000 ms/)
  })

  it('one node may wait longer, since it may be the failed one', () => {
    expect(findingFor('n1', 6_000)).toBeUndefined()
  })
})
