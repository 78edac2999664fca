/** Which writes a node accepts while its disk is full. */

import { expect, it } from 'vitest'
import type { Change } from '../../src/core/model/write-request.ts'
import { type Body, initialHeartbeat } from '../../src/core/protocol/message.ts'
import { DiskHealth } from '../../src/host/disk/disk-health.ts'

function fullDisk(): DiskHealth {
  const log = (): void => {}
  const disk = new DiskHealth({ debug: log, info: log, warn: log, error: log }, { monoMs: () => 0 }, () => {})
  disk.roomChanged('reserve')
  return disk
}

it('neither requests nor accepts entries through a relay while the disk is full', () => {
  const heartbeat = initialHeartbeat('a/1/1/aaaaaaaaaa', 1, '', 1)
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
