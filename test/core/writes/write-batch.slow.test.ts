/** The writes of one turn are sent in few pieces. The writes of one call are never split. */

import { describe, expect, it } from 'vitest'
import { liveEntry } from '../../../src/core/model/entry.ts'
import { WriteBatch } from '../../../src/core/writes/write-batch.ts'
import { PEER_ORIGIN } from '../../support/peer.ts'

/** The sizes of the pieces for batches with these numbers of entries. By default, each entry has 100 bytes. */
function piecesOf(batches: readonly number[], bytesMax: number, value = new Uint8Array(81)): readonly number[] {
  const writeBatch = new WriteBatch()
  const ops: number[] = []
  let time = 0
  for (const size of batches) {
    writeBatch.beginCall()
    for (let i = 0; i < size; i++) writeBatch.add(liveEntry('key', ++time, PEER_ORIGIN, value))
    writeBatch.addCaller(time, { time, origin: PEER_ORIGIN })
    ops.push(time)
  }
  const pieces = writeBatch.pieces(bytesMax)
  expect(writeBatch.callers).toMatchObject([{ ops, times: ops, origin: PEER_ORIGIN }])
  expect(pieces.flat().map((entry) => entry.time)).toEqual(Array.from({ length: time }, (_, i) => i + 1))
  return pieces.map(({ length }) => length)
}

describe('the writes of a turn', () => {
  it('are sent in one piece while they are small', () => {
    expect(piecesOf([1, 3, 0, 2], 1_000)).toEqual([6])
  })

  it('are split only between batches, even if one of them exceeds the size of a push', () => {
    expect(piecesOf([3, 3, 3], 500)).toEqual([6, 3])
    expect(piecesOf([1, 1, 1, 1, 1, 1, 1], 300)).toEqual([3, 3, 1])
    expect(piecesOf([2, 12, 2], 500)).toEqual([14, 2])
    expect(piecesOf([12], 500)).toEqual([12])
  })

  it('leave a whole piece to a batch with the most bytes', () => {
    expect(piecesOf([2, 178_257, 2], 500)).toEqual([2, 178_257, 2])
  })

  it('leave a whole piece to a batch with the most entries', () => {
    expect(piecesOf([2, 200_000, 2], 500, new Uint8Array(0))).toEqual([2, 200_000, 2])
  })
})
