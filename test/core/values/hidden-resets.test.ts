/** The rule `carry`: a node may receive a run's new shard before the delete marker that hides its previous shard. */

import { expect, it } from 'vitest'
import { add, deleteAll } from '../../../src/core/values/operations.ts'
import { MemoryNode } from './memory-node.ts'

/** `resetter` has reset the 5 of `adder`, and `adder` has then written a delete marker that `reader` lacks. */
function afterHiddenReset(): Readonly<Record<'resetter' | 'reader', MemoryNode>> {
  const adder = new MemoryNode('aaaaaaaaaa')
  const resetter = new MemoryNode('bbbbbbbbbb')
  const reader = new MemoryNode('cccccccccc')
  const addition = adder.write(add, '', 5)
  resetter.take(addition)
  const reset = resetter.write(deleteAll)
  adder.take(reset)
  reader.take([...addition, ...reset])
  resetter.take(adder.write((value) => value.hide(new Set())))
  return { resetter, reader }
}

it('a reset in a hidden shard survives when its run adds to the counter', () => {
  const { resetter, reader } = afterHiddenReset()
  reader.take(resetter.write(add, '', 1))
  expect(reader.total).toBe(1)
})

it('a reset in a hidden shard survives when its run resets a newer count', () => {
  const { resetter, reader } = afterHiddenReset()
  resetter.take(reader.write(add, '', 1))
  reader.take(resetter.write(deleteAll))
  expect(reader.total).toBe(0)
})
