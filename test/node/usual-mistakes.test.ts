/** A node reports the usual mistakes of a first deployment, and says what to do. */

import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, describe, expect, it, vi } from 'vitest'
import type { Subprocess } from '../../scripts/support/subprocess.ts'
import type { Logger } from '../../src/core/ports.ts'
import type { NodeOptions } from '../../src/node/create-node.ts'
import { redis } from '../resp/redis-socket.ts'
import { scratchFolder } from '../support/cleanup.ts'
import { RUNS_SLOW_TESTS } from '../support/depth.ts'
import { ROOT } from '../support/doc-page.ts'
import { eventually, startClient, startNode, startRedisNode } from '../support/nodes.ts'
import { spawnProgram } from '../support/programs.ts'

function recordWarnings(): { logger: Logger; warnings: string[] } {
  const warnings: string[] = []
  const ignore = (): void => {}
  const warn = (fields: object, text: string): void => void warnings.push(`${text} ${JSON.stringify(fields)}`)
  return { warnings, logger: { debug: ignore, info: ignore, warn, error: warn } }
}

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

  it.each(['data', 'volumes/build/data'])('in %s causes none', async (path) => {
    expect(await warningsOfStart({ dataDir: join(project(), path) })).not.toContain('is inside')
  })

  it('that is only linked from a build output causes none', async () => {
    const output = join(project(), 'dist')
    mkdirSync(output)
    symlinkSync(scratchFolder(), join(output, 'data'), 'junction')
    expect(await warningsOfStart({ dataDir: join(output, 'data') })).not.toContain('is inside')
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

  it.runIf(RUNS_SLOW_TESTS)('takes over from its predecessor if it has seeds', async () => {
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
