/** The losses that the storage or the clock of a device can cause with a real node, each beside its prevention. */

import { expect, it, onTestFinished, vi } from 'vitest'
import { offline } from '../../src/offline/index.ts'
import { newFolder } from '../platform/folders.ts'
import { itOnDevice, NOWHERE } from '../support/device-bench.ts'
import { startClient, until } from '../support/nodes.ts'
import { MINUTE_MS, Trial } from './trial.ts'

itOnDevice('a device loses a change that it could not save, but none whose promise has resolved', async (bench) => {
  const saving = await bench.device(NOWHERE)
  const blocked = await bench.device(NOWHERE)
  await expect(blocked.set('unsaved', 1)).rejects.toMatchObject({ code: 'ERR_FOLDER_IN_USE' })
  await saving.set('saved', 1)
  await blocked.close()
  await bench.end()
  await (await bench.device(bench.node.url)).sync()

  await until('the saved change arrives', () => bench.node.has('notes/saved'))
  expect(await bench.node.has('notes/unsaved')).toBe(false)
})

it.each([
  { aheadMs: 10 * MINUTE_MS, kept: 'older' },
  { aheadMs: 0, kept: 'newer' },
])('the $kept write wins if the clock of an offline device was $aheadMs ms ahead', async ({ aheadMs, kept }) => {
  const trial = new Trial({})
  onTestFinished(() => trial.close())
  await trial.start('a')
  const options = { name: 'ada', prefix: 'notes/', folder: newFolder(), onError: () => {} }
  const deviceClock = vi.spyOn(Date, 'now').mockImplementation(() => trial.nowMs + aheadMs)
  onTestFinished(() => deviceClock.mockRestore())
  const away = await offline(startClient<string>(NOWHERE), options).ready
  await away.set('list', 'older')
  await away.close()

  deviceClock.mockImplementation(() => trial.nowMs)
  trial.skip(5 * MINUTE_MS)
  await trial.on('a').put('notes/list', 'newer')
  trial.skip(20 * MINUTE_MS)
  const back = await offline(trial.on('a'), options).ready
  await back.sync()
  await back.close()

  expect(await trial.agreed('notes/list')).toBe(kept)
})
