/** The heartbeat in an envelope is a witness against a wrong clock, like that of a linked peer. */

import { expect, it } from 'vitest'
import { DiskStage, put, textOf } from '../disk-stage.ts'

it('a shop that restarts an hour ahead ends no value if its hub and a relayed shop contradict it', async () => {
  const stage = new DiskStage()
  const { time } = stage
  const disk = stage.disk()
  stage.host('hub', undefined)
  const witness = stage.host('a', undefined, ['hub'], { address: '' }).host
  const former = stage.host('b', disk.mount(), ['hub'], { address: '' }).host
  await time.advance(3_000)
  put(former, 'lock', 'v', 60_000)
  former.close(() => {})
  await time.advance(500)

  const clock = { monoMs: () => time.monoMs(), wallMs: () => time.wallMs() + 3_600_000 }
  const { host, started } = stage.host('b', disk.mount(), ['hub'], { address: '', clock })
  await time.advance(2_000)
  // The request for an acknowledgement reaches b in an envelope.
  witness.write([{ kind: 'put', key: 'k', value: Buffer.from('v') }], () => {}, { ack: 'all', withinMs: 3_000 })
  await time.advance(3_000)
  expect(started).toEqual([undefined])
  expect(textOf(host, 'lock')).toBe('v')
})
