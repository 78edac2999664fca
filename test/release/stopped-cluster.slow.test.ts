/** A cluster of any release can be stopped as a whole, and started with this version. */

import { describe, expect, it } from 'vitest'
import { type Build, CURRENT, RELEASES } from '../../scripts/proof/release.ts'
import { freeAddresses } from '../../scripts/support/free-ports.ts'
import { atEnd, scratchFolder } from '../support/cleanup.ts'
import { eventually, QUIET } from '../support/nodes.ts'
import { useRelease } from './unpacked-release.ts'

const NAMES = ['a', 'b', 'c'] as const
const PATIENT = { timeout: 60_000 } as const

describe.each(RELEASES)('a stopped cluster of $name', (release) => {
  const released = useRelease(release)
  const hasVoters = release.features.includes('agreement')

  it('keeps its data and voters, and updates the member that stopped first', async () => {
    const addresses = await freeAddresses(NAMES.length)
    const seeds = addresses.map((address) => `ws://${address}`)
    const settings = NAMES.map((name, at) => ({
      ...QUIET,
      name,
      listen: `${addresses[at]}`,
      dataDir: scratchFolder(),
      seeds,
    }))
    const startAll = async ({ createNode }: Build) => {
      const nodes = await Promise.all(settings.map((options) => createNode(options)))
      for (const node of nodes) atEnd(() => node.close())
      await eventually(() => nodes.every((node) => node.members().length === NAMES.length))
      return nodes
    }

    const [a = expect.unreachable(), b = expect.unreachable(), c = expect.unreachable()] = await startAll(released())
    if (hasVoters) {
      await a.setVoters(NAMES, PATIENT)
      await a.put('agreed', 1, { ...PATIENT, agree: true })
    }
    await c.put('kept', 1, { ...PATIENT, ack: 3 })
    await c.put('deleted', 1, { ...PATIENT, ack: 3 })
    await c.close()
    await a.delete('deleted')
    await a.put('added', 1, { ...PATIENT, ack: 2 })
    await Promise.all([a.close(), b.close()])

    for (const [at, node] of (await startAll(CURRENT)).entries()) {
      await eventually(() => node.has('added'))
      expect(await node.getMany(['kept', 'deleted'])).toEqual([1, undefined])
      if (!hasVoters) continue
      expect(node.status().voters).toEqual(NAMES)
      expect(await node.update('agreed', (count) => Number(count) + 1, PATIENT)).toBe(at + 2)
    }
  })
})
