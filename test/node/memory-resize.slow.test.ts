/** A node follows the size of its container, and respects `memory.high` without refusing the data that it already has. */

import { mkdtempSync, rmSync } from 'node:fs'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { LATEST_RELEASE, releaseNamed } from '../../scripts/proof/release.ts'
import type { Logger } from '../../src/core/ports.ts'
import { CgroupLimits } from '../../src/platform/cgroup-limits.ts'
import { memoryBounds } from '../../src/platform/memory.ts'
import { useRelease } from '../release/unpacked-release.ts'
import { atEnd, scratchFolder } from '../support/cleanup.ts'
import { eventually, QUIET, startNode } from '../support/nodes.ts'

const MIB = 2 ** 20
const defaultLimitIn = (mib: number): number => memoryBounds(undefined, mib * MIB).memoryBytesMax

/** Only the current build sees these limits. The sizes are in MiB, and may be changed later. */
function imitateContainer(sizes: { max: number; high?: number }): typeof sizes {
  const limits = vi.spyOn(CgroupLimits.prototype, 'latest', 'get').mockImplementation(() => {
    const { max, high = Number.POSITIVE_INFINITY } = sizes
    return { hardBytes: max * MIB, highBytes: high * MIB, softBytes: [] }
  })
  onTestFinished(() => limits.mockRestore())
  return sizes
}

function recordWarnings(): { logger: Logger; warnings: string[] } {
  const warnings: string[] = []
  return { warnings, logger: { debug() {}, info() {}, warn: (_, text) => void warnings.push(text), error() {} } }
}

it('a default limit follows the container in both directions, and a given one stays with a warning', async () => {
  const container = imitateContainer({ max: 4_096 })
  const { logger, warnings } = recordWarnings()
  const byDefault = await startNode()
  const given = await startNode({ name: 'given', memoryBytesMax: 1_024 * MIB, logger })
  warnings.length = 0
  container.high = 768
  await eventually(() => byDefault.status().memory?.limitBytes === defaultLimitIn(768))
  await eventually(() => warnings.some((text) => text.startsWith('The memory limit exceeds')))
  expect(given.status().memory?.limitBytes).toBe(1_024 * MIB)
  container.high = 2_048
  await eventually(() => byDefault.status().memory?.limitBytes === defaultLimitIn(2_048))
})

it.runIf(process.platform === 'linux')('a node in a container warns about a data folder on tmpfs', async () => {
  imitateContainer({ max: 1_024 })
  const dataDir = mkdtempSync('/dev/shm/hearsay-')
  const { logger, warnings } = recordWarnings()
  onTestFinished(() => rmSync(dataDir, { recursive: true, force: true }))
  await (await startNode({ dataDir, logger })).close()
  expect(warnings).toContainEqual(expect.stringContaining('tmpfs'))
})

describe.each([
  // The last release that ignores `memory.high`.
  { release: releaseNamed('0.4.0'), hasFolder: true },
  { release: LATEST_RELEASE, hasFolder: true },
  { release: LATEST_RELEASE, hasFolder: false },
])('a store of $release.name, with a data folder: $hasFolder', ({ release, hasFolder }) => {
  const released = useRelease(release)
  const PAGES = 56

  it.each([{ evictPrefixes: [] }, { evictPrefixes: ['pages/'] }])(
    'with twice the data that memory.high allows still accepts writes: %j',
    async ({ evictPrefixes }) => {
      const options = { ...QUIET, name: 'a', evictPrefixes, ...(hasFolder ? { dataDir: scratchFolder() } : {}) }
      const old = await released().createNode(options)
      atEnd(() => old.close())
      for (let page = 0; page < PAGES; page++) await old.put(`pages/${page}`, 'x'.repeat(1_000_000))
      if (hasFolder) await old.close()
      imitateContainer({ max: 1_024, high: 160 })
      const upgraded = await startNode(hasFolder ? options : { ...options, name: 'b', seeds: [old.url] })
      await old.close()
      await upgraded.put('new', 'x'.repeat(100_000))
      expect(await upgraded.count()).toBe(PAGES + 1)
      if (hasFolder) return
      const next = await startNode({ ...options, name: 'c', seeds: [upgraded.url] })
      await next.put('next', 'x'.repeat(100_000))
      expect(await next.count()).toBe(PAGES + 2)
    },
  )
})
