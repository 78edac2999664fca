/** Clients and tools wait for a dial that makes progress, but no other address waits for it. */

import { describe, expect, it } from 'vitest'
import { seededRng } from '../../../sim/seeded-rng.ts'
import { awaitDial } from '../../../src/cli/connection/slow-dial.ts'
import { connectOver } from '../../../src/client/client.ts'
import { partsOf } from '../../../src/client/client-parts.ts'
import type { ReconnectingLink } from '../../../src/client/connection/reconnecting-link.ts'
import type { DialStep, Transport } from '../../../src/core/ports.ts'
import { ClusterViews } from '../../../src/diagnosis/cluster-views.ts'
import { A, B, errorOf, virtual } from '../../support/virtual-client.ts'

/** The time since the start of a dial → what happens then. */
type Course = Record<number, DialStep | 'open'>

const SLOW_LOOKUP: Course = { 0: 'lookup', 12000: 'handshake', 12010: 'open' }
const LONG_ROUND_TRIP: Course = { 2000: 'handshake', 4000: 'handshake', 6000: 'handshake', 8000: 'open' }

/** Every dial of A takes this course. */
function withSlowNode(course: Course) {
  const { time, net, serve } = virtual()
  serve(A)
  const dialled: string[] = []
  const transport: Transport = {
    dial(address, events) {
      dialled.push(address)
      if (address !== A) return net.dial(address, events)
      for (const [ms, step] of Object.entries(course))
        time.after(Number(ms), () => (step === 'open' ? events.opened() : events.progressed?.(step)))
      return net.dial(address, { ...events, opened() {} })
    },
  }
  return { time, serve, dialled, connect: connectOver({ transport, timers: time, clock: time, rng: seededRng(1) }) }
}

describe('a client', () => {
  it.each([SLOW_LOOKUP, LONG_ROUND_TRIP])('connects with its first dial after %o', async (course) => {
    const { time, connect, dialled } = withSlowNode(course)
    const kv = connect(A, { failFast: true })
    await time.advance(14_000)
    expect(kv.status).toBe('open')
    expect(dialled).toEqual([A])
  })

  it('gives up five seconds after the last progress', async () => {
    const { time, connect } = withSlowNode({ 3000: 'handshake' })
    const failure = errorOf(connect(A, { failFast: true }).get('a'))
    expect(String(await time.result(failure, 8_100))).toContain('no hello')
  })

  it('returns to a restarted node while the lookup of another address hangs', async () => {
    const { time, connect, serve } = withSlowNode({ 0: 'lookup' })
    const kv = connect([A, B])
    await time.advance(600)
    serve(B)
    await time.advance(5_000)
    expect(kv.status).toBe('open')
  })

  it('fails over while the lookup of the address to which it returns hangs', async () => {
    const { time, connect, serve } = withSlowNode({ 0: 'lookup' })
    serve(B)
    const kv = connect([A, B])
    await time.advance(600)
    const link = partsOf(kv).link as ReconnectingLink
    link.returnTo(A)
    expect(kv.status).toBe('connecting')
    await time.advance(5_500)
    expect(kv.status).toBe('open')
  })

  it('keeps the timeout of a call', async () => {
    const { time, connect } = withSlowNode(SLOW_LOOKUP)
    const failure = errorOf(connect(A, { timeout: 2_000 }).get('a'))
    expect(await time.result(failure, 2_100)).toMatchObject({ code: 'ERR_UNREACHABLE' })
  })
})

describe('a command with its default timeout', () => {
  it.each([SLOW_LOOKUP, LONG_ROUND_TRIP])('outwaits %o', async (course) => {
    const { time, connect } = withSlowNode(course)
    const kv = connect(A, { failFast: true })
    await time.result(awaitDial(kv, 3_000), 14_000)
    expect(kv.status).toBe('open')
  })

  it('waits no longer than that for a dead address', async () => {
    const { time, connect } = withSlowNode({})
    const failure = errorOf(awaitDial(connect(A, { failFast: true }), 3_000))
    expect(await time.result(failure, 3_100)).toMatchObject({ code: 'ERR_UNREACHABLE' })
  })
})

it('the dashboard continues a slow dial across its queries', async () => {
  const { time, connect, dialled } = withSlowNode(SLOW_LOOKUP)
  const views = new ClusterViews({ connect, timers: time, cluster: '', nodes: () => [{ name: 'a', url: A }] })
  for (let count = 0; count < 3; count++) await time.result(views.look(), 2_100)
  expect(dialled).toEqual([A])
})
