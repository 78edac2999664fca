/** A reply waits for the records that precede it, and for no later one: a node that has left may never write another. */

import { expect, it } from 'vitest'
import { PendingRecords, PendingReply, type WaitingReply } from '../../../src/core/state/pending-records.ts'

const REPLY = new PendingReply(1, { time: 0, origin: 'a/1/x/y' })

function repliesAtOnce(records: PendingRecords): WaitingReply[] {
  const replies: WaitingReply[] = []
  records.replyWhenPromised([REPLY], { add: (reply) => replies.push(reply) })
  return replies
}

it('replies at once if no record is pending', () => {
  expect(repliesAtOnce(new PendingRecords())).toEqual([REPLY])
})

it('holds a reply back while a record is pending', () => {
  const records = new PendingRecords()
  records.append({ kind: 'forgottenRuns', runs: [] })
  expect(repliesAtOnce(records)).toEqual([])
})
