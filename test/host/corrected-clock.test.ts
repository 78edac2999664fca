/** A node whose clock ran ahead and is right again names the command that helps. */

import { expect, it } from 'vitest'
import { clockTrouble } from '../../src/diagnosis/clocks.ts'
import { DiskStage, put } from './disk-stage.ts'

it('advises a clock reset in the error, the log and the status, and never calls the clock behind', async () => {
  const stage = new DiskStage()
  const { time } = stage
  let aheadMs = 600_000
  const clock = { monoMs: () => time.monoMs(), wallMs: () => time.wallMs() + aheadMs }
  const { host, logged } = stage.host('c', undefined, [], { clock })
  await time.advance(2_000)
  aheadMs = 0
  await time.advance(2_000)
  for (const name of ['a', 'b']) stage.host(name, undefined, ['c'])
  await time.advance(4_000)
  const refused = put(host, 'k', 'v')
  await time.advance(100)
  expect(refused.error).toMatchObject({ code: 'ERR_CLOCK_SKEW', message: expect.stringContaining('clock reset') })
  const lines = logged.filter(({ fields }) => 'clock' in fields).map(({ text }) => text)
  expect(lines).toEqual(Array(2).fill(expect.stringMatching(/far ahead.*hearsay clock reset --url/)))
  expect(clockTrouble(host.status(), 'reset')).toEqual({
    what: expect.stringMatching(/^refuses writes/),
    advice: 'its clock is right again, so run: reset',
  })
})
