/** A tapped promise behaves for its program as if nobody observed it. */

import { spawnSync } from 'node:child_process'
import { expect, it } from 'vitest'
import { atCallSite, tapPromise } from '../../../sim/program/promise-tap.ts'
import { HearsayError } from '../../../src/core/errors.ts'

it('does not delay the code that awaits it', async () => {
  const order: string[] = []
  const tapped = Promise.resolve('tapped')
  tapPromise(tapped, () => order.push('listener'), undefined)
  await Promise.all([tapped, Promise.resolve('plain')].map(async (promise) => order.push(await promise)))
  expect(order).toEqual(['listener', 'tapped', 'plain'])
})

it('names the caller in the stack of an error', async () => {
  const failed = Promise.reject(new HearsayError('ERR_TIMEOUT', 'too late'))
  const put = (): void => atCallSite(put, () => tapPromise(failed, undefined, undefined))
  const bookSeat = (): void => put()
  bookSeat()
  await expect(failed).rejects.toHaveProperty('stack', expect.stringMatching(/^.*too late\n +at bookSeat/))
})

it.each([
  ['unhandled if the program ignores it', '', 1],
  ['handled if the program awaits it', 'try { await failed } catch {}', 0],
])('leaves a rejection %s', (_, use, status) => {
  const built = new URL('../../../dist/sim/program/promise-tap.js', import.meta.url)
  const program = `const { tapPromise } = await import(process.argv[1])
    const failed = Promise.reject(new Error('ignored'))
    tapPromise(failed)
    ${use}`
  expect(spawnSync(process.execPath, ['--input-type=module', '-e', program, built.href]).status).toBe(status)
})
