/** Masking by words gives the bytes that RFC 6455 defines, at every alignment. */

import { execFileSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { websocketMask, websocketUnmask } from '../../src/transport/word-mask.ts'
import { ROOT } from '../support/doc-page.ts'

const payloads = fc.uint8Array({ maxLength: 400, size: 'max' })
const masks = fc.uint8Array({ minLength: 4, maxLength: 4 })
const offsets = fc.nat(9)

/** The payload between zeros, which must stay unchanged. */
const padded = (payload: Uint8Array, offset: number) => Uint8Array.of(...Array(offset).fill(0), ...payload, 0, 0, 0, 0)
const masked = (payload: Uint8Array, mask: Uint8Array) => payload.map((byte, at) => byte ^ (mask[at % 4] ?? 0))

it('masks into another buffer', async () => {
  await fc.assert(
    fc.property(payloads, masks, offsets, offsets, (payload, mask, sourceOffset, offset) => {
      const source = padded(payload, sourceOffset).subarray(sourceOffset)
      const output = new Uint8Array(1 + offset + payload.length + 4).subarray(1)
      websocketMask(source, mask, output, offset, payload.length)
      expect(output).toEqual(padded(masked(payload, mask), offset))
    }),
  )
})

it('unmasks in place', async () => {
  await fc.assert(
    fc.property(payloads, masks, offsets, (payload, mask, offset) => {
      const bytes = padded(payload, offset)
      websocketUnmask(bytes.subarray(offset, offset + payload.length), mask)
      expect(bytes).toEqual(padded(masked(payload, mask), offset))
    }),
  )
})

it('is called by ws, where Node.js offers it', () => {
  const program = `
    const calls = []
    Object.assign(require('http'), { websocketMask: () => calls.push('mask'), websocketUnmask: () => calls.push('unmask') })
    const { Receiver, Sender } = require('ws')
    const [frame] = Sender.frame(Buffer.alloc(100), { fin: true, opcode: 2, mask: true, readOnly: true })
    new Receiver({ isServer: true }).write(frame)
    console.log(calls.join())`
  expect(execFileSync(process.execPath, ['--eval', program], { cwd: ROOT, encoding: 'utf8' })).toBe('mask,unmask\n')
})

it.each(['program', 'library', 'commonjs'])('is part of the bundle in %s', (bundle) => {
  const folder = join(ROOT, 'dist/src', bundle)
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((file) => /\.c?js$/.test(file))
  expect(files.some((file) => readFileSync(join(folder, file), 'utf8').includes('function websocketUnmask('))).toBe(
    true,
  )
})
