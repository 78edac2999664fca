/**
 * Random numbers for ids that must be unique, such as the name of a client, on every platform. Simulations pass their
 * own generator instead.
 *
 * No single source is reliable. Games and tests seed `Math.random`, stub `crypto` and freeze the time, and React Native
 * has no `crypto`. Each number is therefore a hash of all sources, and differs between processes if any of them does.
 */

import type { Rng } from '../core/model/rng.ts'
import { hashString } from '../core/model/set-hash.ts'
import { usableProcess } from './calls/runtime-globals.ts'

/** A program usually seeds `Math.random` by replacing it, after its imports have run. */
const randomAtImport = Math.random

const SOURCES: readonly (() => unknown)[] = [
  () => Math.random(),
  () => Math.random !== randomAtImport && randomAtImport(),
  () => crypto.getRandomValues(new Uint32Array(2)),
  readRuntimeRandom,
  () => Date.now(),
  () => performance.timeOrigin + performance.now(),
  () => usableProcess()?.pid,
]

/** Keeps the numbers of one process apart even if all sources are constant. */
let drawCount = 0

export const universalRng: Rng = () => {
  drawCount++
  const lanes = { a: 0, b: 0 }
  hashString([drawCount, ...SOURCES.map(readOrOmit)].join(' '), lanes)
  return ((lanes.a >>> 0) * 2 ** 21 + (lanes.b >>> 11)) / 2 ** 53
}

/** Reads the runtime's own generator, which stubs of the globals do not affect. */
function readRuntimeRandom(): unknown {
  // An import would keep the client out of bundles for browsers.
  const builtin = usableProcess()?.getBuiltinModule?.('crypto')
  if (builtin !== undefined) return builtin.randomFillSync(new Uint32Array(2))
  // A browser draws a random boundary for each form, and shows it in this header.
  return new Response(new FormData()).headers.get('content-type')
}

function readOrOmit(source: () => unknown): string {
  try {
    return String(source())
  } catch {
    // The platform lacks this source, or its polyfill does not work.
    return ''
  }
}
