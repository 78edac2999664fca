/** Generates random agreed reads and writes at all nodes. */

import type { Rng } from '../../src/core/model/rng.ts'
import { pauseMs } from '../faults/family/draw.ts'
import type { Cast } from '../faults/family/fault-family.ts'
import { agreedCall } from '../faults/node/agreed-calls.ts'
import type { Step } from './plan.ts'

interface AgreedWorkloadShape {
  readonly fromMs: number
  readonly untilMs: number
  /** The mean time between two calls. */
  readonly everyMs: number
  /** How long the calls use each key. Short histories keep the linearizability check fast. */
  readonly keyMs: number
}

export function drawAgreedCalls(rng: Rng, cast: Cast, shape: AgreedWorkloadShape): readonly Step[] {
  const steps: Step[] = []
  for (let atMs = shape.fromMs; atMs < shape.untilMs; atMs += Math.ceil(pauseMs(rng, shape.everyMs)))
    steps.push({ kind: 'agreedCall', atMs, ...agreedCall.draw(rng, cast), key: Math.floor(atMs / shape.keyMs) })
  return steps
}
