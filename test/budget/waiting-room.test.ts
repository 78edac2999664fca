/** The rules `rotation` and `overtake`: a crowd of new clients does not make another client wait for all its uploads. */

import { expect, it } from 'vitest'
import { budgetSize } from '../../src/budget/budget-size.ts'
import { Ledger } from '../../src/budget/ledger.ts'
import { WaitingRoom } from '../../src/budget/waiting-room.ts'

const CROWD = 200
const FIRST_READ_BYTES = 65_536

/** Queues an upload for each amount of earlier traffic, and returns their positions in the order in which they proceed. */
function orderOf(traffic: readonly number[]): number[] {
  const ledger = new Ledger(budgetSize())
  const room = new WaitingRoom(ledger, () => {})
  const order: number[] = []
  const earlier = []
  while (room.isEmpty) {
    const waiter = { transferredBytes: 0, resume() {} }
    earlier.push(waiter)
    room.askToRead(waiter, FIRST_READ_BYTES)
  }
  for (const [position, transferredBytes] of traffic.entries())
    room.askToRead({ transferredBytes, resume: () => order.push(position) }, FIRST_READ_BYTES)
  for (const waiter of earlier) room.leave(waiter)
  room.call()
  return order
}

it.each([0, 50, 100, 150, 199])('serves an established client at position %i of a crowd within one rotation', (at) => {
  const traffic = Array.from({ length: CROWD }, (_, position) => (position === at ? 1e6 : FIRST_READ_BYTES))
  expect(orderOf(traffic).slice(0, 3)).toContain(at)
})

it.each([0, 100, 199])('serves a new client at position %i of established ones within one rotation', (at) => {
  const traffic = Array.from({ length: CROWD }, (_, position) => (position === at ? FIRST_READ_BYTES : 1e6))
  expect(orderOf(traffic).slice(0, 3)).toContain(at)
})

/** Queues a crowd of uploads, and in their middle a new client that waits for the page of a scan. */
function readerInCrowd(ledger: Ledger) {
  const room = new WaitingRoom(ledger, () => {})
  const order: string[] = []
  for (let at = 0; at < CROWD; at++) {
    if (at === CROWD / 2) room.ask({ transferredBytes: 0, resume: () => order.push('reader') }, 256 * 1024)
    room.askToRead({ transferredBytes: 0, resume: () => order.push(`upload ${at}`) }, FIRST_READ_BYTES)
  }
  return { room, order }
}

it('serves a reader in the middle of a crowd of uploads within one rotation', () => {
  const ledger = new Ledger(budgetSize())
  ledger.outgoingBytes = ledger.size.bytes
  const { room, order } = readerInCrowd(ledger)
  ledger.outgoingBytes = 0
  room.call()
  expect(order.slice(0, 4)).toContain('reader')
})

it('lets a reply pass the uploads that wait for a slow disk', () => {
  const ledger = new Ledger(budgetSize())
  ledger.workingBytes = ledger.size.bytes / 4
  ledger.outgoingBytes = ledger.workingBytes
  const { room, order } = readerInCrowd(ledger)
  room.call()
  expect(order).toEqual(['reader'])
})

it('keeps the turn of an upload that a reply has passed', () => {
  const ledger = new Ledger(budgetSize())
  ledger.workingBytes = ledger.size.bytes / 4
  ledger.outgoingBytes = ledger.workingBytes
  const { room, order } = readerInCrowd(ledger)
  room.call()
  ledger.workingBytes = 0
  ledger.outgoingBytes = 0
  room.call()
  expect(order.slice(0, 2)).toEqual(['reader', 'upload 0'])
})
