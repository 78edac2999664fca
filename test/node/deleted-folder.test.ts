/** A test may delete the data folder before it closes its embedded node. */

import { rmSync } from 'node:fs'
import { expect, it, vi } from 'vitest'
import { newFolder } from '../platform/folders.ts'
import { startNode } from '../support/nodes.ts'

it.each(['before', 'during'])('close logs an error and resolves if the folder is deleted %s it', async (when) => {
  const dataDir = newFolder()
  const logger = { debug() {}, info() {}, warn() {}, error: vi.fn() }
  const node = await startNode({ dataDir, logger })
  await node.put('k', 1)
  const closing = when === 'during' ? node.close() : undefined
  rmSync(dataDir, { recursive: true })
  await (closing ?? node.close())
  expect(logger.error).toHaveBeenLastCalledWith(expect.anything(), expect.stringContaining('its data folder is gone'))
})
