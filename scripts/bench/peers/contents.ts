/** The keys and values of the workloads. A serial number in each value lets a reader check it. */

import { inLanes } from '../../support/lanes.ts'
import { until } from '../../support/until.ts'
import { type Value, WAIT_MS } from './store.ts'
import type { Trial } from './trial.ts'

/** The keys that are written before the workloads. Each ends with the serial number of its value. */
export const STOCK = 'stock.'
/** Makes a value about 100 bytes long. */
const PADDING = 'p'.repeat(72)
const FILL_LANES = 256

export function valueFor(serial: number): Value {
  return { serial, padding: PADDING }
}

export function checkValue(value: Value | undefined, serial: number): void {
  const isRight = value?.serial === serial && value.padding === PADDING
  if (!isRight) throw new Error(`expected the value ${serial}, but got ${JSON.stringify(value)}`)
}

export function containsAll(values: readonly Value[], serials: readonly number[]): boolean {
  const intact = new Set(values.filter(({ padding }) => padding === PADDING).map(({ serial }) => serial))
  return serials.every((serial) => intact.has(serial))
}

export function stockSerials({ options }: Trial): number[] {
  return Array.from({ length: options.keys }, (_, serial) => serial)
}

export async function fill(trial: Trial): Promise<void> {
  await inLanes(FILL_LANES, trial.options.keys, (serial) => trial.kv.put(STOCK + serial, valueFor(serial)))
  // Reads only the last key, because a scan would raise the idle memory.
  const last = trial.options.keys - 1
  for (const member of trial.cluster.members) {
    await using kv = await trial.driver.connect(member)
    await until(`${member.name} has the last key`, WAIT_MS, async () => (await kv.get(STOCK + last))?.serial === last)
  }
}

/** Rejects unless these values can be read at the remote member. */
export async function checkReplicated({ driver, remote }: Trial, serials: ReadonlyMap<string, number>): Promise<void> {
  await using kv = await driver.connect(remote)
  for (const [key, serial] of serials)
    await until(`${remote.name} has the confirmed ${key}`, WAIT_MS, async () => (await kv.get(key))?.serial === serial)
}
