/** Randomly breaks or stalls a client's connection, since the plan's faults rarely affect the clients of a program. */

import type { Client } from '../../src/client/client.ts'
import { HearsayError } from '../../src/core/errors.ts'
import type { Rng } from '../../src/core/model/rng.ts'
import { anyOf, between, pauseMs } from '../faults/family/draw.ts'
import type { Program } from './program.ts'

const TROUBLE_EVERY_MS = 3_000
/** The longest silences outlast the 8 s after which a client abandons its connection. */
const SILENCE_MS_MAX = [1_000, 3_000, 12_000] as const

/** Resolves at the Unix time `untilMs`, with the client's network restored. */
export async function disturbLine(program: Program, rng: Rng, client: Client<string>, untilMs: number): Promise<void> {
  const sleep = (ms: number): Promise<void> => program.sleep(Math.max(0, Math.min(ms, untilMs - program.now())))
  while (program.now() < untilMs) {
    await sleep(pauseMs(rng, TROUBLE_EVERY_MS))
    const reconnect = program.disconnect(client)
    if (rng() < 0.5) program.breakLink(client)
    await sleep(between(rng, 0, anyOf(rng, SILENCE_MS_MAX)))
    reconnect()
  }
}

/** Rethrows the errors that no fault explains. */
export function ignoreUnavailable(error: unknown): undefined {
  if (error instanceof HearsayError && error.retryable) return undefined
  throw error
}
