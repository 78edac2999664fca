/** On a hub, `hearsay doctor` reports a shop's failed disk if the hub knows of it, and otherwise says whom it has not examined. */

import { rmSync } from 'node:fs'
import { expect, it } from 'vitest'
import { newFolder } from '../platform/folders.ts'
import { eventually } from '../support/nodes.ts'
import { itNeeds } from '../support/system.ts'
import { run, startNode } from './command.ts'

async function hubAndShop() {
  const dataDir = newFolder()
  const hub = await startNode({ name: 'hub', dataDir: newFolder() })
  const shop = await startNode({ name: 'shop', dataDir, seeds: [hub.url], dialOnly: true })
  await eventually(() => hub.members().length === 2 && hub.status().stalenessMs !== undefined)
  const doctor = async (...urls: string[]) =>
    (await run(['doctor', '--url', urls.join(), '--listen', '127.0.0.1:0'])).stdout
  return { hub, shop, dataDir, doctor }
}

it('names the members that it has not examined, and still finds no problem', async () => {
  const { hub, shop, doctor } = await hubAndShop()
  await expect.poll(() => doctor(hub.url)).toMatch(/ok +scope +shop was not examined\n.*no problems found\n$/s)
  expect(await doctor(hub.url, shop.url)).not.toContain('not examined')
})

it('has one finding under reach for each address, so that a script can count the nodes that answer', async () => {
  const { hub } = await hubAndShop()
  const { stdout } = await run(['doctor', '--url', hub.url, '--listen', '127.0.0.1:0', '--json'])
  const findings: { check: string }[] = JSON.parse(stdout).findings
  expect(findings.filter(({ check }) => check === 'reach')).toHaveLength(1)
})

itNeeds('deletedFolders')('fails for a shop whose disk has failed, in a cluster with voters', async () => {
  const { hub, shop, dataDir, doctor } = await hubAndShop()
  await shop.put('k', 1, { agree: true })
  rmSync(dataDir, { recursive: true })
  await expect.poll(() => doctor(hub.url), { interval: 200 }).toMatch(/fail +disk +shop refuses writes/)
  expect((await doctor(hub.url, shop.url)).match(/^fail +disk +shop (refuses|is read-only)/gm)).toHaveLength(1)
})
