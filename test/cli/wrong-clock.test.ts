/** Commands use the clock of the nodes, even on a machine whose own clock is hours off. */

import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { systemClock } from '../../src/platform/clock.ts'
import { run, startNode } from './command.ts'

const HOUR_MS = 3_600_000
const SECRET = 'S'.repeat(40)
const trueNow = Date.now

/** Commands read `Date.now`. The nodes of this process read `systemClock`, and keep the true time. */
function shiftClockOfCommands(offsetMs: number): void {
  const spies = [
    vi.spyOn(systemClock, 'wallMs').mockImplementation(trueNow),
    vi.spyOn(Date, 'now').mockImplementation(() => trueNow() + offsetMs),
  ]
  onTestFinished(() => {
    for (const spy of spies) spy.mockRestore()
  })
}

describe.each([5, -5])('on a machine whose clock is off by %d hours', (hours) => {
  it('`revoke` covers tokens issued up to a minute ahead of the time of the nodes', async () => {
    const node = await startNode({ secret: SECRET })
    shiftClockOfCommands(hours * HOUR_MS)
    const env = { HEARSAY_SECRET: SECRET }
    const { stdout, stderr } = await run(['revoke', 'shop', '--json', '--url', node.url], { env })
    expect(Math.round((JSON.parse(stdout).validFrom - trueNow()) / 60_000)).toBe(1)
    expect(stderr.includes('ahead of the nodes')).toBe(hours > 0)
  })

  it('`import` keeps the expiry of each record', async () => {
    const node = await startNode()
    shiftClockOfCommands(hours * HOUR_MS)
    const expiresAt = trueNow() + HOUR_MS
    const records = [
      { key: 'live', value: 1, expiresAt },
      { key: 'over', value: 1, expiresAt: trueNow() - HOUR_MS },
    ]
    const { stdout } = await run(['import', '--json', '--url', node.url], { stdin: JSON.stringify(records) })
    expect(JSON.parse(stdout)).toEqual({ imported: 1, expired: 1 })
    expect(Math.abs(Number((await node.getEntry('live'))?.expiresAt) - expiresAt)).toBeLessThan(60_000)
  })

  it('`diff` finds a value that expires within an hour', async () => {
    const [a, b] = [await startNode(), await startNode({ name: 'b' })]
    await a.put('session', 1, { ttl: HOUR_MS })
    shiftClockOfCommands(hours * HOUR_MS)
    expect((await run(['diff', a.url, b.url, '--settle', '0'])).stdout).toMatch(/^only in A +session$/m)
  })
})

it('the warning of `revoke` explains how to revoke tokens issued by a fast clock', async () => {
  const node = await startNode({ secret: SECRET })
  shiftClockOfCommands(5 * HOUR_MS)
  const env = { HEARSAY_SECRET: SECRET, HEARSAY_URL: node.url }
  const token = (await run(['token', '--name', 'shop', '--status'], { env })).stdout.trim()
  const { stderr } = await run(['revoke', 'shop'], { env })
  const [, key = '', seconds = ''] = /set the key (\S+) to (\d+)/.exec(stderr) ?? []
  await run(['put', key, seconds], { env })
  const { iat } = JSON.parse(Buffer.from(token.split('.')[1] ?? '', 'base64url').toString())
  expect(await node.get('hearsay/revoked/shop')).toBeGreaterThanOrEqual(iat)
})

it('`import` uses the clock of its machine if the token may not ask for that of the node', async () => {
  const node = await startNode({ secret: SECRET })
  const env = { HEARSAY_TOKEN: await node.token({ name: 'shop', write: 'carts/' }) }
  const stdin = JSON.stringify({ key: 'carts/1', value: 1, expiresAt: Date.now() + HOUR_MS })
  const { stdout } = await run(['import', '--json', '--url', node.url], { env, stdin })
  expect(JSON.parse(stdout)).toEqual({ imported: 1, expired: 0 })
})
