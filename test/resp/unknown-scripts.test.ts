/** The warning about a script that the port refuses. */

import { describe, expect, it, vi } from 'vitest'
import { startRedisNode } from '../support/nodes.ts'
import { BETTER_AUTH } from './limiter-scripts.ts'
import { redis } from './redis-socket.ts'

async function start() {
  const warn = vi.fn()
  const node = await startRedisNode({ logger: { debug() {}, info() {}, warn, error() {} } })
  const warnings = (): unknown[] =>
    warn.mock.calls.filter(([, text]) => /unknown Lua script/.test(text)).map(([fields]) => fields.script)
  return { kv: redis(node.redisUrl), warnings }
}

describe('an unknown script', () => {
  it('is logged the first time that EVAL or SCRIPT LOAD refuses it', async () => {
    const { kv, warnings } = await start()
    await Promise.allSettled([kv.eval('return 1', 0), kv.eval('return 1', 0), kv.script('LOAD', '\n return\n2')])
    expect(warnings()).toEqual(['return 1', 'return 2'])
  })

  it('is not logged for its hash alone, because the text may be a known script', async () => {
    const { kv, warnings } = await start()
    await expect(kv.evalsha('0'.repeat(40), 0)).rejects.toThrow('NOSCRIPT')
    await kv.evalsha(BETTER_AUTH, 1, 'hits', 1_000)
    expect(warnings()).toEqual([])
  })

  it('cannot flood the log, however many and however long they are', async () => {
    const { kv, warnings } = await start()
    await Promise.allSettled(Array.from({ length: 50 }, (_, at) => kv.eval(`return ${at} ${'-'.repeat(1_000)}`, 0)))
    expect(warnings().length).toBeLessThan(15)
    expect(warnings()[0]).toHaveLength(200)
  })
})
