/** A checker receives exactly the steps with an input or an effect that it handles. */

import { expect, it } from 'vitest'
import type { SimNode } from '../../sim/cluster/sim-node.ts'
import type { Checker } from '../../sim/oracle/checker.ts'
import { StepDispatch } from '../../sim/run/step-dispatch.ts'
import type { Effect, Input } from '../../src/core/protocol/step.ts'

const NODE = {} as SimNode
const NOW = { wallMs: 0, monoMs: 0 }

it('passes a step to the checkers that handle its input, an effect or a record, and to those without a filter', () => {
  const heard: string[] = []
  const checker = (id: string, handles?: Checker['handles']): Checker => {
    return { id, rule: '', ...(handles && { handles }), stepped: () => heard.push(id) }
  }
  const dispatch = new StepDispatch([
    checker('every step'),
    checker('tick', { inputs: ['tick'] }),
    checker('floor', { effects: ['floor'] }),
    checker('append', { effects: ['append'] }),
    checker('tick or ready', { inputs: ['tick'], effects: ['ready'] }),
  ])
  const heardOf = (input: Input, ...effects: readonly Effect[]): readonly string[] => {
    dispatch.step(NODE, NOW, input, effects)
    return heard.splice(0)
  }
  const floor: Effect = { kind: 'append', index: 1, record: { kind: 'floor', floor: 1 } }
  const clock: Effect = { kind: 'append', index: 1, record: { kind: 'clock', to: 1 } }
  expect(heardOf({ kind: 'turn' })).toEqual(['every step'])
  expect(heardOf({ kind: 'tick' })).toEqual(['every step', 'tick', 'tick or ready'])
  expect(heardOf({ kind: 'turn' }, { kind: 'ready' })).toEqual(['every step', 'tick or ready'])
  expect(heardOf({ kind: 'turn' }, clock)).toEqual(['every step', 'append'])
  expect(heardOf({ kind: 'tick' }, clock, floor)).toEqual(['every step', 'tick', 'floor', 'append', 'tick or ready'])
})

it('serves more checkers than a mask has bits, in their order', () => {
  const heard: string[] = []
  const ids = Array.from({ length: 70 }, (_, at) => `I${at}`)
  const dispatch = new StepDispatch(ids.map((id) => ({ id, rule: '', stepped: () => heard.push(id) })))
  dispatch.step(NODE, NOW, { kind: 'turn' }, [])
  expect(heard).toEqual(ids)
})
