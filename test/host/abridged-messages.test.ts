/** A node relays an abridged message between a publisher and an older peer that the publisher has never met. */

import { expect, it } from 'vitest'
import type { VectorEntries } from '../../src/core/model/version-vector.ts'
import { Messages } from '../../src/host/messages/messages.ts'
import { Signals } from '../../src/host/messages/signals.ts'
import { decodeSignalContent, encodeSignalContent } from '../../src/wire/peer/signal-content.ts'

const SERIAL = { author: 'publisher/1/0/0123456789', number: 7 }
const OWN_WRITES: VectorEntries = [['ended/1/0/0123456789', 5]]
const MESSAGE = { kind: 'message', isShard: false, channel: 'c', payload: Buffer.of(1) } as const
const ABRIDGED = { ...MESSAGE, after: [], restHash: '0123456789abcdef' }

function receiveBeforeItsWrites(isRelayed: boolean) {
  const sent: object[] = []
  const waiting: ((error: undefined) => void)[] = []
  let hasWrites = false
  const signals = new Signals({
    author: () => 'relay/1/0/0123456789',
    peers: () => ['publisher', 'current', 'older'],
    members: () => [],
    forwardsTo: () => true,
    ignoresRestHash: (peer) => peer === 'older',
    hasRoomFor: () => true,
    send({ author, number, content }, to) {
      for (const peer of to) sent.push({ peer, author, number, ...decodeSignalContent(content) })
    },
  })
  const host = {
    isReplicating: true,
    valueBytesMax: 1,
    covers: () => true,
    coversRest: () => hasWrites,
    cover: (_seen: VectorEntries, _ms: number, done: (error: undefined) => void) => waiting.push(done),
    recentWrites: () => ({ after: OWN_WRITES }),
    flushPushes: () => {},
  }
  new Messages(host, signals, { monoMs: () => 0 }, { after: () => () => {}, afterTurn: () => {} }, () => 1_000)
  signals.received('publisher', { kind: 'signal', ...SERIAL, isRelayed, content: encodeSignalContent(ABRIDGED) })
  const sentAtOnce = sent.splice(0)
  hasWrites = true
  for (const done of waiting) done(undefined)
  return { sentAtOnce, sentWithWrites: sent }
}

it('passes the message on unchanged only to peers that understand it', () => {
  expect(receiveBeforeItsWrites(true).sentAtOnce).toMatchObject([{ peer: 'current', restHash: ABRIDGED.restHash }])
})

it('gives the older peer its own list, once that includes the omitted writes', () => {
  const unabridged = { peer: 'older', ...SERIAL, ...MESSAGE, payload: expect.anything(), after: OWN_WRITES }
  expect(receiveBeforeItsWrites(true).sentWithWrites).toEqual([unabridged])
})

it('does not relay a message that its publisher has sent to all members', () => {
  expect(receiveBeforeItsWrites(false).sentWithWrites).toEqual([])
})
