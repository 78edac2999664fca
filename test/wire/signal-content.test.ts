/** Contents of signals, also of former versions. */

import { describe, expect, it } from 'vitest'
import { packFrame } from '../../src/wire/encoding/frame-writer.ts'
import { decodeSignalContent, encodeSignalContent } from '../../src/wire/peer/signal-content.ts'

it('ignores signals of the unused kinds', () => {
  for (const fields of [
    [3, 7, 'key', 0],
    [4, 7, 1],
    [5, 7, 'key'],
  ])
    expect(decodeSignalContent(packFrame(fields))).toBeUndefined()
})

it.each([
  [[6, 7, 1, 'news'], { kind: 'listRequest', number: 7, channelKind: 'pattern', prefix: 'news' }],
  [[7, 7, ['news']], { kind: 'listing', number: 7, names: ['news'] }],
  [[7, 7, undefined], { kind: 'listing', number: 7, names: undefined }],
] as const)('the fields %j are the signal %j', (fields, content) => {
  expect(encodeSignalContent(content)).toEqual(packFrame(fields))
  expect(decodeSignalContent(packFrame(fields))).toEqual(content)
})

describe('a published message', () => {
  const payload = Uint8Array.of(1, 2)
  const published = { kind: 'message', isShard: false, channel: 'news', payload } as const
  const former = packFrame([0, false, 'news', payload])

  it('arrives with the writes before it', () => {
    const message = { ...published, after: [['n1/1/1/aaaaaaaaaa', 7]] as const }
    expect(decodeSignalContent(encodeSignalContent(message))).toEqual(message)
  })

  it('may end after its first array', () => {
    expect(encodeSignalContent({ ...published, after: [] }).subarray(0, former.length)).toEqual(Buffer.from(former))
    expect(decodeSignalContent(former)).toEqual({ ...published, after: [] })
  })
})
