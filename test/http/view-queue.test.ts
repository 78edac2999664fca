/** Gatherings are shared, bounded, and never older than their requests. */

import { expect, it, vi } from 'vitest'
import { type Gathering, MEMBER_BYTES_MAX, SEND_MS_MAX, ViewQueue } from '../../src/http/view-queue.ts'
import { VirtualTime } from '../support/virtual-time.ts'

const CLIENT = { isClosed: false }

async function read(queue: ViewQueue, gathering: Gathering, client = CLIENT): Promise<string> {
  const { body, release } = await queue.gather(gathering, client)
  release()
  return String(body)
}

function gatheringOf(id: string, memberBytes: number) {
  let count = 0
  return { id, memberBytes, json: vi.fn(async () => String(++count)) }
}

it('requests that arrive during an equal gathering share the next one', async () => {
  const queue = new ViewQueue(new VirtualTime())
  const gathering = gatheringOf('a', 1)
  const bodies = await Promise.all([1, 2, 3].map(() => read(queue, gathering)))
  expect(bodies).toEqual(['1\n', '2\n', '2\n'])
})

it('only the gatherings that fit run concurrently', async () => {
  const queue = new ViewQueue(new VirtualTime())
  const gatherings = ['a', 'b', 'c'].map((id) => gatheringOf(id, MEMBER_BYTES_MAX / 2))
  const bodies = gatherings.map((gathering) => read(queue, gathering))
  expect(gatherings.map(({ json }) => json.mock.calls.length)).toEqual([1, 1, 0])
  await Promise.all(bodies)
})

it('a failed gathering makes way for the next one, however large', async () => {
  const queue = new ViewQueue(new VirtualTime())
  const failed = read(queue, { id: 'a', memberBytes: 1, json: () => Promise.reject(new Error('broken')) })
  const next = read(queue, gatheringOf('b', 2 * MEMBER_BYTES_MAX))
  await expect(failed).rejects.toThrow('broken')
  expect(await next).toBe('1\n')
})

it('nothing is gathered for a client that has left the queue', async () => {
  const queue = new ViewQueue(new VirtualTime())
  void read(queue, gatheringOf('a', MEMBER_BYTES_MAX))
  await expect(read(queue, gatheringOf('b', 1), { isClosed: true })).rejects.toMatchObject({ code: 'ERR_CLOSED' })
})

it('an unread response delays the next gathering, but only for a while', async () => {
  const time = new VirtualTime()
  const queue = new ViewQueue(time)
  const gathering = gatheringOf('a', 1)
  await queue.gather(gathering, CLIENT)
  const next = read(queue, gathering)
  await time.settle()
  expect(gathering.json).toHaveBeenCalledTimes(1)
  await time.advance(SEND_MS_MAX)
  expect(await next).toBe('2\n')
})
