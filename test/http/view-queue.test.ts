/** Gatherings are shared, bounded, and never older than their requests. */

import { expect, it, vi } from 'vitest'
import { MEMBER_BYTES_MAX, ViewQueue } from '../../src/http/view-queue.ts'

const CLIENT = { isClosed: false }

function gatheringOf(id: string, memberBytes: number) {
  let count = 0
  return { id, memberBytes, json: vi.fn(async () => String(++count)) }
}

it('requests that arrive during an equal gathering share the next one', async () => {
  const queue = new ViewQueue()
  const gathering = gatheringOf('a', 1)
  const bodies = await Promise.all([1, 2, 3].map(() => queue.gather(gathering, CLIENT)))
  expect(bodies.map(String)).toEqual(['1\n', '2\n', '2\n'])
})

it('only the gatherings that fit run concurrently', async () => {
  const queue = new ViewQueue()
  const gatherings = ['a', 'b', 'c'].map((id) => gatheringOf(id, MEMBER_BYTES_MAX / 2))
  const bodies = gatherings.map((gathering) => queue.gather(gathering, CLIENT))
  expect(gatherings.map(({ json }) => json.mock.calls.length)).toEqual([1, 1, 0])
  await Promise.all(bodies)
})

it('a failed gathering makes way for the next one, however large', async () => {
  const queue = new ViewQueue()
  const failed = queue.gather({ id: 'a', memberBytes: 1, json: () => Promise.reject(new Error('broken')) }, CLIENT)
  const next = queue.gather(gatheringOf('b', 2 * MEMBER_BYTES_MAX), CLIENT)
  await expect(failed).rejects.toThrow('broken')
  expect(String(await next)).toBe('1\n')
})

it('nothing is gathered for a client that has left the queue', async () => {
  const queue = new ViewQueue()
  void queue.gather(gatheringOf('a', MEMBER_BYTES_MAX), CLIENT)
  await expect(queue.gather(gatheringOf('b', 1), { isClosed: true })).rejects.toMatchObject({ code: 'ERR_CLOSED' })
})
