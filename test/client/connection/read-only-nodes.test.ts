/** A watch leaves a node whose disk has failed, as long as another address may serve it. */

import { expect, it } from 'vitest'
import { ReadOnlyNodes } from '../../../src/client/connection/read-only-nodes.ts'
import type { ReconnectingLink } from '../../../src/client/connection/reconnecting-link.ts'
import { HearsayError } from '../../../src/core/errors.ts'
import { VirtualTime } from '../../support/virtual-time.ts'

const FAILED = new HearsayError('ERR_DISK_FAILED', 'the disk has failed')

it('leaves a failed node again after the link broke during its stay there', async () => {
  const time = new VirtualTime()
  const link = { url: 'a', addresses: 2, status: 'open' } as ReconnectingLink
  let switches = 0
  const switchNode = (): void => void switches++
  const nodes = new ReadOnlyNodes({ getLink: () => link, timers: time, clock: time, switchNode, isWanted: () => true })
  nodes.tryFailover(FAILED)
  nodes.tryFailover(FAILED)
  nodes.lost()
  await time.advance(1_000)
  expect(switches, 'the broken link has cancelled the second switch').toBe(1)

  nodes.tryFailover(FAILED)
  await time.advance(1_000)
  expect(switches).toBe(2)
})
