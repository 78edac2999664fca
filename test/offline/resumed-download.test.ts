/** A download that is resumed twice still notices an event that its node no longer has. */

import { expect, it } from 'vitest'
import { liveEntry } from '../../src/core/model/entry.ts'
import { NodeEntries } from '../../src/offline/node-entries.ts'

const open = (): NodeEntries => new NodeEntries({ bytesMax: 1e6, changed() {}, hasChange: () => false, full() {} })

it('saves the keys that the watch has yet to repeat', () => {
  const page = open()
  page.stageEvent(liveEntry('k', 775736564355072, 'n1/1/7mz4fuhbsw/qnmdkkebr3', Uint8Array.of(1), 0, undefined))
  page.resume()
  const record = page.takeRecord({ savedMs: 0, behindMs: 0, valueBytesMax: 1 }, true) ?? expect.unreachable()
  const reloaded = open()
  reloaded.restore([record])
  reloaded.resume()
  expect(reloaded.needsReset).toBe(true)
})
