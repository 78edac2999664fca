/** `ClusterViews` verifies which node responds at an address, and releases its resources when it is closed. */

import { expect, it } from 'vitest'
import { connect } from '../../src/client/index.ts'
import { ClusterViews } from '../../src/diagnosis/cluster-views.ts'
import { A, virtual } from '../support/virtual-client.ts'
import { VirtualTime } from '../support/virtual-time.ts'

it('closing during a query leaves no timer that would keep the process alive', async () => {
  const time = new VirtualTime()
  const views = new ClusterViews({ connect, timers: time, cluster: '', nodes: () => [] })
  await views.look()
  expect(time.armed).toBe(1)
  const looking = views.look()
  views.close()
  await looking
  expect(time.armed).toBe(0)
})

it('a node is not mistaken for the member that previously had its address', async () => {
  const { time, connect: connectVirtually, serve } = virtual()
  const { name } = serve(A).host
  const nodes = ['gone', name].map((one) => ({ name: one, url: A }))
  const views = new ClusterViews({ connect: connectVirtually, timers: time, cluster: '', nodes: () => nodes })
  const looking = views.look()
  await time.settle()
  const [gone, present] = await looking
  expect(gone).toMatchObject({ name: 'gone', error: { code: 'ERR_UNREACHABLE', message: `${name} has this address` } })
  expect(present).toMatchObject({ name, inspection: { status: { name } } })
  views.close()
})

it('a query that no node answers fails, instead of reporting no conflicts', async () => {
  const { time, connect: connectVirtually } = virtual()
  const nodes = [{ name: 'gone', url: A }]
  const views = new ClusterViews({ connect: connectVirtually, timers: time, cluster: '', nodes: () => nodes })
  const outcome = views.conflicts({ prefix: '', limit: 1 }).catch((error: unknown) => error)
  await time.settle()
  expect(await outcome).toMatchObject({ code: 'ERR_UNREACHABLE' })
  views.close()
})
