/** Every call that is still waiting when its node closes gets exactly one answer, so that no program hangs. */

import { expect, it } from 'vitest'
import type { HearsayError } from '../../src/core/errors.ts'
import type { Change } from '../../src/core/model/write-request.ts'
import type { Host } from '../../src/host/host.ts'
import { command, DiskStage } from './disk-stage.ts'

const PUT: readonly Change[] = [{ kind: 'put', key: 'k', value: Buffer.from('v') }]
/** Far longer than a shutdown, so that no call ends by its own deadline. */
const withinMs = 600_000

type Call = (host: Host, done: (error: HearsayError | undefined) => void) => void

it.each<[string, string, Call]>([
  ['a write that waits for all members', 'ERR_CLOSED', (host, done) => host.write(PUT, done, { ack: 'all', withinMs })],
  ['a wait for earlier writes', 'ERR_CLOSED', (host, done) => host.write([], done, { ack: 'all', withinMs })],
  ['an agreed write', 'ERR_NOT_READY', (host, done) => host.write(PUT, done, { agree: true, withinMs })],
  ['an agreed read', 'ERR_NOT_READY', (host, done) => host.readAgreed('k', withinMs, done)],
  [
    'a wait for the writes of a peer',
    'ERR_CLOSED',
    (host, done) => host.cover([['c/1/1/cccccccccc', 5]], withinMs, done),
  ],
  ['a command', 'ERR_CLOSED', (host, done) => host.command({ kind: 'sync', peer: 'b' }, done)],
])('%s fails with %s when the node closes', async (_, code, call) => {
  const stage = new DiskStage()
  const { host } = stage.host('a', undefined)
  stage.host('b', undefined, ['a'])
  await stage.time.advance(3_000)
  const naming = command(host, { kind: 'nameVoters', nodes: ['b'], isAgain: false })
  await stage.time.advance(3_000)
  expect(naming.answers).toEqual(['done'])
  for (const end of stage.net.ends) end.stalled = true
  host.write(PUT, () => {})
  const errors: (HearsayError | undefined)[] = []
  call(host, (error) => errors.push(error))
  await stage.time.advance(10)
  expect(errors).toEqual([])
  host.close(() => {})
  await stage.time.advance(10_000)
  expect(errors).toMatchObject([{ code }])
})
