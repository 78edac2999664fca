/**
 * Writes some damaged folders to a real disk, and runs the tools behind `hearsay log` on them. `verify`, `inspect` and
 * `repair` must report a result or fail with a code. A repaired folder must be intact, and `verify` and `inspect` must
 * change nothing.
 */

import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { HearsayError } from '../../src/core/errors.ts'
import { inspectLog, repairLog, verifyLog } from '../../src/node/log-tools.ts'
import { Scope } from '../support/scope.ts'
import { isSame } from './equality.ts'
import type { Image } from './memory-disk.ts'

/** Returns the outcome. */
export async function checkTools(image: Image): Promise<string> {
  await using scope = new Scope()
  const folder = scope.folder('fuzz')
  for (const [name, bytes] of image) writeFileSync(join(folder, name), bytes)
  const seen = await codeOr(verifyLog(folder))
  await codeOr(inspectLog(folder))
  for (const name of image.keys()) {
    if (name !== 'reserve') await codeOr(verifyLog(join(folder, name)))
    if (!isSame(readFileSync(join(folder, name)), image.get(name))) throw new Error(`verify or inspect changed ${name}`)
  }
  if (readdirSync(folder).length !== image.size) throw new Error('verify or inspect created or removed a file')
  const repaired = await codeOr(repairLog(folder))
  if (typeof repaired === 'string') return `repair refused with ${repaired}`
  if (typeof seen === 'string') throw new Error(`verify ends with ${seen}, but repair succeeds`)
  if ((repaired.survey?.damageCount ?? 0) > 0) throw new Error('the folder is still damaged after the repair')
  if (repaired.moved.length > 0 !== seen.damageCount > 0) throw new Error('verify and repair do not agree')
  return repaired.moved.length > 0 ? 'repaired' : 'nothing to repair'
}

async function codeOr<T>(asked: Promise<T>): Promise<T | string> {
  try {
    return await asked
  } catch (error) {
    if (error instanceof HearsayError && error.code !== 'ERR_INTERNAL') return error.code
    throw error
  }
}
