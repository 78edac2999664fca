/** A write that is on its way while its node stops cleanly goes to the next node, however young that node is. */

import { connect, createServer } from 'node:net'
import { expect, it } from 'vitest'
import { eventually, listen, startClient, startNode, startVoter } from '../support/nodes.ts'

/** A client whose line leads to `first`, and after that to `second`. The line can lose what the client sends. */
async function clientOnLine(first: { url: string }, second: { url: string }) {
  const line = { isLosing: false, hasLost: false, cut: () => {} }
  const targets = [first]
  const proxy = createServer((client) => {
    const node = connect(Number(new URL((targets.pop() ?? second).url).port), '127.0.0.1')
    line.isLosing = false
    line.cut = () => client.destroy()
    client.on('data', (bytes) => {
      if (line.isLosing) line.hasLost = true
      else node.write(bytes)
    })
    node.pipe(client)
    client.on('error', () => node.destroy()).on('close', () => node.destroy())
    node.on('error', () => client.destroy())
  })
  const kv = startClient(`ws://${await listen(proxy)}`, { discover: false, timeout: 60_000 })
  await kv.get('connected')
  return { kv, line }
}

it.each([{ agree: false }, { agree: true }])('applies a write with %o at the next node', async (options) => {
  const [first, second] = [await startVoter(), await startVoter({ name: 'b' })]
  const { kv, line } = await clientOnLine(first, second)
  line.isLosing = true
  const written = kv.put('key', 1, options)
  await eventually(() => line.hasLost)
  await first.close()
  await written
  expect(await second.get('key')).toBe(1)
})

it('applies an addition at the next node', async () => {
  const [first, second] = [await startNode(), await startNode({ name: 'b' })]
  const { kv, line } = await clientOnLine(first, second)
  line.isLosing = true
  const sum = kv.counter('visits').add(100)
  await eventually(() => line.hasLost)
  await first.close()
  expect(await sum).toBe(100)
})

it('still reports a write as maybe applied if its connection merely broke', async () => {
  const [first, second] = [await startNode(), await startNode({ name: 'b' })]
  const { kv, line } = await clientOnLine(first, second)
  line.isLosing = true
  const written = kv.put('key', 1, { agree: true })
  await eventually(() => line.hasLost)
  line.cut()
  await expect(written).rejects.toMatchObject({ code: 'ERR_UNREACHABLE', maybeApplied: true })
})
