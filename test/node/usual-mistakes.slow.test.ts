/** A second process on a data folder is refused, or takes over. */

import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import type { Subprocess } from '../../scripts/support/subprocess.ts'
import { scratchFolder } from '../support/cleanup.ts'
import { ROOT } from '../support/doc-page.ts'
import { eventually, startClient, startNode } from '../support/nodes.ts'
import { spawnProgram } from '../support/programs.ts'
import { recordWarnings } from './usual-mistakes-setup.ts'

describe('a second process on a data folder', () => {
  const serve = async (dataDir: string): Promise<{ predecessor: Subprocess; listen: string }> => {
    const flags = ['--name', 'a', '--listen', '127.0.0.1:0', '--data-dir', dataDir]
    const predecessor = spawnProgram(process.execPath, [join(ROOT, 'dist/src/program/main.js'), 'serve', ...flags])
    const [listen] = await predecessor.until(/127\.0\.0\.1:\d+/)
    return { predecessor, listen }
  }

  it('is told to share one node', async () => {
    const dataDir = scratchFolder()
    await serve(dataDir)
    await expect(startNode({ dataDir })).rejects.toThrow(/^Another process .*`hearsay serve`, and connect\(\)/)
  })

  it('takes over from its predecessor if it has seeds', async () => {
    const dataDir = scratchFolder()
    const { predecessor, listen } = await serve(dataDir)
    await startClient(listen).put('order', 'paid')
    const { logger, warnings } = recordWarnings()
    const starting = startNode({ dataDir, listen, seeds: [listen], logger })
    await eventually(() => warnings.some((line) => line.includes('Waiting up to')))
    predecessor.child.kill()
    expect(await (await starting).get('order')).toBe('paid')
  })
})
