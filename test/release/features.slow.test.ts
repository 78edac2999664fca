/** The table of features says what the nodes of each release really announce. */

import { once } from 'node:events'
import { describe, expect, it } from 'vitest'
import { WebSocket } from 'ws'
import { RELEASES } from '../../scripts/proof/release.ts'
import { featuresFor } from '../../src/core/protocol/features.ts'
import { decodeNodeFrame, encodeClientFrame } from '../../src/wire/client/codec.ts'
import { WIRE_VERSION } from '../../src/wire/encoding/checked-fields.ts'
import { decodePeerFrame } from '../../src/wire/peer/codec.ts'
import { PEER_FACTS, parseFeatures } from '../../src/wire/peer/hello-features.ts'
import { QUIET } from '../support/nodes.ts'
import { useRelease } from './unpacked-release.ts'

async function firstFrame(url: string, greeting?: Uint8Array): Promise<Uint8Array> {
  const ws = new WebSocket(url)
  if (greeting !== undefined) ws.once('open', () => ws.send(greeting))
  const [frame] = await once(ws, 'message')
  ws.terminate()
  return frame
}

describe.each(RELEASES)('a node of $name', (release) => {
  const released = useRelease(release)

  it('announces to peers the features that the table gives it', async () => {
    await using node = await released().createNode(QUIET)
    const hello = decodePeerFrame(await firstFrame(`${node.url}/peer`))
    const words = parseFeatures('features' in hello ? hello.features : expect.unreachable())
    const features = words.filter((word) => !PEER_FACTS.some((fact) => fact === word))
    expect(new Set(features)).toEqual(new Set(featuresFor('peers', release.name)))
  })

  it('announces to clients the features that the table gives it', async () => {
    await using node = await released().createNode(QUIET)
    const greeting = encodeClientFrame({ kind: 'hello', wire: WIRE_VERSION, cluster: '', client: '' })
    const [hello] = decodeNodeFrame(await firstFrame(node.url, greeting))
    const features = hello?.kind === 'hello' ? hello.features : expect.unreachable()
    expect(new Set(features)).toEqual(new Set(featuresFor('clients', release.name)))
  })
})
