/** A test may delete the data folder before it closes its embedded node. */

import fs, { mkdirSync, readdirSync, rmSync, unlinkSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'
import { describe, expect, onTestFinished, vi } from 'vitest'
import { createNode } from '../../src/index.ts'
import { newFolder } from '../platform/folders.ts'
import { QUIET } from '../support/nodes.ts'
import { itNeeds } from '../support/system.ts'

/** Returns the errors that the node has logged. */
async function closeBeside(when: string, isMadeAgain: boolean) {
  const dataDir = newFolder()
  const logger = { debug() {}, info() {}, warn() {}, error: vi.fn() }
  const node = await createNode({ ...QUIET, dataDir, logger })
  await node.put('k', 1)
  const closing = when === 'during' ? node.close() : undefined
  rmSync(dataDir, { recursive: true })
  if (isMadeAgain) mkdirSync(dataDir)
  await (closing ?? node.close())
  return logger.error
}

describe.each([
  { when: 'before', isMadeAgain: false },
  { when: 'during', isMadeAgain: false },
  { when: 'before', isMadeAgain: true },
  { when: 'during', isMadeAgain: true },
])('if the folder is deleted $when close, and made again: $isMadeAgain', ({ when, isMadeAgain }) => {
  itNeeds('promptDeletion')('close resolves', async () => {
    await expect(closeBeside(when, isMadeAgain)).resolves.toBeDefined()
  })

  itNeeds('deletedFolders')('the node logs an error', async () => {
    const error = await closeBeside(when, isMadeAgain)
    expect(error).toHaveBeenLastCalledWith(expect.anything(), expect.stringContaining('its data folder is gone'))
  })
})

itNeeds('promptDeletion')('close rejects if the folder is in place, and too full to replace a lost file', async () => {
  const dataDir = newFolder()
  const node = await createNode({ ...QUIET, dataDir, logLevel: 'silent' })
  await node.put('k', 1)
  for (const name of readdirSync(dataDir)) if (name.endsWith('.log')) unlinkSync(join(dataDir, name))
  const { open } = fs
  const full = vi.spyOn(fs, 'open').mockImplementation((...given: Parameters<typeof open>) => {
    if (!String(given[0]).startsWith(dataDir)) return open(...given)
    process.nextTick(given.at(-1) as () => void, Object.assign(new Error('full'), { code: 'ENOSPC' }))
  })
  syncBuiltinESMExports()
  onTestFinished(() => {
    full.mockRestore()
    syncBuiltinESMExports()
  })
  await expect(node.close()).rejects.toMatchObject({ code: 'ERR_DISK_FAILED' })
})
