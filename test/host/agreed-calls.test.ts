/** Agreed calls at a host, in virtual time. */

import { expect, it } from 'vitest'
import { command, DiskStage } from './disk-stage.ts'

it('starts an agreed write from the callback of another without waiting for a tick', async () => {
  const stage = new DiskStage()
  const { host } = stage.host('a', undefined)
  await stage.time.advance(100)
  command(host, { kind: 'nameVoters', nodes: ['a'], isAgain: false })
  await stage.time.advance(1_000)
  const answers: (string | undefined)[] = []
  const write = (): void =>
    host.write(
      [{ kind: 'delete', key: 'k' }],
      (error) => {
        if (answers.push(error?.code) < 3) write()
      },
      { agree: true, withinMs: 1_000 },
    )
  write()
  await stage.time.settle()
  expect(answers).toEqual([undefined, undefined, undefined])
})

it('accepts operator commands while the limit of waiting agreed reads is reached', async () => {
  const stage = new DiskStage()
  const { host } = stage.host('a', undefined, [], { voters: ['absent'] })
  await stage.time.advance(100)
  const codes = new Set<string | undefined>()
  for (let at = 0; at < 12_000; at++) host.readAgreed(`k${at}`, 1_000, (error) => codes.add(error?.code))
  const naming = command(host, { kind: 'nameVoters', nodes: ['a'], isAgain: false })
  await stage.time.settle()
  expect(codes.has('ERR_OVERLOADED')).toBe(true)
  expect(naming.answers).toEqual(['done'])
})
