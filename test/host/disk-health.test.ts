/** Which writes a node accepts while its disk is full or overloaded. */

import { expect, it } from 'vitest'
import { type Entry, tombstone } from '../../src/core/model/entry.ts'
import type { Change } from '../../src/core/model/write-request.ts'
import { type Body, initialHeartbeat } from '../../src/core/protocol/message.ts'
import { DiskHealth } from '../../src/host/disk/disk-health.ts'

const PEER = 'a/1/1/aaaaaaaaaa'

function pieceWith(entries: readonly Entry[]) {
  const body = { kind: 'piece', exchange: 1, responder: PEER, index: 0, entries, finalState: undefined } as const
  return { kind: 'message', from: 'a', message: { heartbeat: initialHeartbeat(PEER, 1, '', 1), body } } as const
}

function diskWithRoom(): DiskHealth {
  const log = (): void => {}
  return new DiskHealth({ debug: log, info: log, warn: log, error: log }, { monoMs: () => 0 }, () => {})
}

function fullDisk(): DiskHealth {
  const disk = diskWithRoom()
  disk.roomChanged('reserve')
  return disk
}

it('neither requests nor accepts entries through a relay while the disk is full', () => {
  const heartbeat = initialHeartbeat(PEER, 1, '', 1)
  const envelope = (kind: Body['kind']) => ({ kind: 'envelope', message: { heartbeat, body: { kind } } }) as Body
  const disk = fullDisk()
  expect(disk.maySend(envelope('pull'))).toBe(false)
  expect(disk.maySend(envelope('election'))).toBe(true)
  const piece = { kind: 'message', from: 'hub', message: { heartbeat, body: envelope('piece') } } as const
  expect(disk.withoutUnstorableEntries(piece, false)).toMatchObject({ message: { body: { kind: 'gossip' } } })
})

it('leaves the reserve of a full disk to deletes, since a touch writes its value again', () => {
  const disk = fullDisk()
  const changes: readonly Change[] = [
    { kind: 'delete', key: 'k' },
    { kind: 'removeElement', key: 'k', element: 'fa' },
    { kind: 'touch', key: 'k', ttlMs: 1 },
    { kind: 'put', key: 'k', value: Uint8Array.of(1) },
  ]
  const refusals = changes.map((change) => [change.kind, disk.refusalOf([change])?.code])
  expect(refusals).toEqual([
    ['delete', undefined],
    ['removeElement', undefined],
    ['touch', 'ERR_DISK_FULL'],
    ['put', 'ERR_DISK_FULL'],
  ])
})

it('discards the entries of a pull while the disk is overloaded, so that its queue stays bounded', () => {
  const piece = pieceWith([tombstone('k', 5, PEER)])
  expect(diskWithRoom().withoutUnstorableEntries(piece, true)).toMatchObject({ message: { body: { kind: 'gossip' } } })
})

it('accepts an empty reply to a pull while the disk is overloaded, so that the exchange does not stall', () => {
  const piece = pieceWith([])
  expect(diskWithRoom().withoutUnstorableEntries(piece, true)).toEqual(piece)
})
