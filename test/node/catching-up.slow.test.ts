/** A node that serves but has not caught up with a member, as supervisors and operators see it. */

import { join } from 'node:path'
import { expect, it } from 'vitest'
import { run } from '../cli/command.ts'
import { newFolder } from '../platform/folders.ts'
import { eventually, startClient, startNode } from '../support/nodes.ts'

it('a node is not ready until it has compared with every member, and says so meanwhile', async () => {
  const seed = await startNode({ name: 'seed' })
  const other = await startNode({ name: 'other', seeds: [seed.url], faults: true })
  const { admin } = startClient(other.url)
  await admin.fault(['new'])
  const node = await startNode({ name: 'new', seeds: [seed.url], joinTimeoutMs: 60_000 })
  const probe = async (): Promise<number> => (await fetch(`${node.url.replace('ws:', 'http:')}/readyz`)).status
  const backup = async (): Promise<string> => (await run(['backup', node.url, join(newFolder(), 'backup')])).stderr

  expect(await probe()).toBe(503)
  expect(await backup()).toContain('may be incomplete, because new is behind other')
  expect((await run(['export', '--url', node.url])).stderr).toContain('may be incomplete, because new is behind other')
  expect((await run(['status', '--url', node.url])).stdout).toContain('still catching up with other')
  expect((await run(['doctor', '--url', node.url])).stdout).toContain('new is not ready')

  await admin.fault([])
  await eventually(() => node.status().awaitedMembers.length === 0)
  expect(await probe()).toBe(200)
  expect(await backup()).toBe('')
})
