/** A node reports the usual mistakes of a first deployment, and says what to do. */

import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { afterEach, describe, expect, it, vi } from 'vitest'
import type { NodeOptions } from '../../src/node/create-node.ts'
import { redis } from '../resp/redis-socket.ts'
import { scratchFolder } from '../support/cleanup.ts'
import { startNode, startRedisNode } from '../support/nodes.ts'
import { itNeeds } from '../support/system.ts'
import { warningsOf } from '../support/warnings.ts'
import { recordWarnings } from './usual-mistakes-setup.ts'

async function warningsOfStart(options: NodeOptions): Promise<string> {
  const { logger, warnings } = recordWarnings()
  await startNode({ ...options, logger })
  return warnings.join('\n')
}

describe('a data folder', () => {
  const project = (): string => {
    const folder = scratchFolder()
    writeFileSync(join(folder, 'package.json'), '{}')
    return folder
  }

  it.each(['.next/standalone/data', '.output/data', 'dist/data', 'build'])('in %s causes a warning', async (path) => {
    expect(await warningsOfStart({ dataDir: join(project(), path) })).toContain(`is inside ${path.split('/')[0]},`)
  })

  it('in a build output is refused if its path is relative', async () => {
    const dataDir = relative('.', join(project(), '.next/standalone/data'))
    await expect(startNode({ dataDir })).rejects.toThrow(/is inside \.next, .* absolute path/)
  })

  it.each(['data', 'volumes/build/data'])('in %s causes none', async (path) => {
    expect(await warningsOfStart({ dataDir: join(project(), path) })).not.toContain('is inside')
  })

  itNeeds('symlinks')('that is only linked from a build output causes none', async () => {
    const output = join(project(), 'dist')
    mkdirSync(output)
    symlinkSync(scratchFolder(), join(output, 'data'), 'junction')
    expect(await warningsOfStart({ dataDir: relative('.', join(output, 'data')) })).not.toContain('is inside')
  })
})

describe('a variable of hearsay serve', () => {
  afterEach(() => void vi.unstubAllEnvs())

  it.each([
    ['HEARSAY_SECRET', 'secret'],
    ['HEARSAY_DATA_DIR', 'dataDir'],
    ['HEARSAY_SEEDS', 'seeds'],
  ])('%s is reported with its option, and without its value', async (variable, option) => {
    vi.stubEnv(variable, 'confidential')
    const warnings = await warningsOfStart({})
    expect(warnings).toMatch(new RegExp(`ignores the variable ${variable}.* option ${option},`))
    expect(warnings).not.toContain('confidential')
  })

  it('is not reported if an option replaces it', async () => {
    vi.stubEnv('HEARSAY_SECRET_FILE', 'file')
    vi.stubEnv('HEARSAY_ZONE', 'east')
    expect(await warningsOfStart({ secret: 'none', zone: 'east' })).not.toContain('HEARSAY_')
  })
})

describe('a value that is too large for the Redis port', () => {
  const VALUE = 'x'.repeat(2_000)

  it.each<[string, (client: ReturnType<typeof redis>) => Promise<unknown>]>([
    ['SET', (client) => client.set('page', VALUE)],
    ['HSET', (client) => client.hset('pages', 'home', VALUE)],
    ['SETRANGE', (client) => client.setrange('page', 1_999, 'x')],
    ['MULTI', (client) => client.multi().set('page', VALUE).exec()],
  ])('is logged once for repeated %s', async (_, write) => {
    const { logger, warnings } = recordWarnings()
    const client = redis((await startRedisNode({ valueBytesMax: 1_024, logger })).redisUrl)
    await expect(write(client)).rejects.toThrow()
    await expect(write(client)).rejects.toThrow()
    expect(warnings.filter((line) => /raise valueBytesMax.*2000 bytes, at most 1024/.test(line))).toHaveLength(1)
  })
})

it('warns about a Unix time as ttl, but not about a ttl that means forever', async () => {
  const node = await startNode()
  const warningsFor = (ttl: number): Promise<string[]> => warningsOf(() => node.put('k', 1, { ttl }))
  expect(await warningsFor(Date.now() + 60_000)).toEqual([expect.stringContaining('looks like a Unix time')])
  for (const years of [1, 50, 100]) expect(await warningsFor(years * 365 * 86_400_000)).toEqual([])
})
