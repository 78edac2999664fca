/** Faults of the processes that a user's program starts with `runProcess`. They disturb no node. */

import type { Rng } from '../../../src/core/model/rng.ts'
import { anyOf, between } from '../family/draw.ts'
import type { FaultFamily, FaultStep } from '../family/fault-family.ts'
import { valid } from '../family/fields.ts'

export interface ProcessFault<Kind extends string = 'processCrash' | 'processPause'> extends FaultStep {
  readonly kind: Kind
  /** The name that the program passes to `runProcess`. The fault has no effect unless that process is running. */
  readonly process: string
}

export const PROCESS_NAME_CHARS_MAX = 64

export function isProcessName(name: unknown): name is string {
  return typeof name === 'string' && name.length > 0 && name.length <= PROCESS_NAME_CHARS_MAX
}

type Span = readonly [leastMs: number, mostMs: number]

/** A supervisor may restart a process while its locks still last, or only after another process has taken over. */
const DOWN_MS: readonly Span[] = [
  [100, 1_000],
  [1_000, 5_000],
  [5_000, 15_000],
]

/** Too short for any lease, longer than a short one, longer than the default of ten seconds, and longer than most. */
const PAUSED_MS: readonly Span[] = [
  [100, 2_000],
  [3_000, 10_000],
  [11_000, 16_000],
  [11_000, 25_000],
  [25_000, 75_000],
]

const OFF = 'it needs a program that calls runProcess; for such a program, it is part of faults: all'
const FIELDS = { process: valid(isProcessName, (text) => `is ${text}, which is not a valid name of a process`) }

export const processCrash: FaultFamily<ProcessFault<'processCrash'>> = {
  kind: 'processCrash',
  text: 'a process of your program is killed, and later starts again from the beginning',
  off: OFF,
  fields: FIELDS,
  draw: (rng, { processes }) => drawFault(rng, processes, DOWN_MS),
  words: ({ process, forMs }) => `${process} is killed; it starts after ${forMs} ms`,
  where: ({ process }) => [process],
  strike: ({ process }, { processes }) => processes?.crash(process) ?? (() => {}),
}

export const processPause: FaultFamily<ProcessFault<'processPause'>> = {
  kind: 'processPause',
  text: 'a process of your program is paused, often for longer than a lease, and later continues where it stopped',
  off: OFF,
  fields: FIELDS,
  draw: (rng, { processes }) => drawFault(rng, processes, PAUSED_MS),
  words: ({ process, forMs }) => `${process} is paused for ${forMs} ms`,
  where: ({ process }) => [process],
  strike: ({ process }, { processes }) => processes?.pause(process) ?? (() => {}),
}

function drawFault(
  rng: Rng,
  processes: readonly string[] = ['main'],
  spans: readonly Span[],
): Omit<ProcessFault, 'kind' | 'atMs'> {
  return { process: anyOf(rng, processes), forMs: Math.round(between(rng, ...anyOf(rng, spans))) }
}
