/** Reads the log that a release has written, with the current code. */

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import type { LogRecord } from '../../src/core/protocol/log-record.ts'
import { openImage } from '../storage/log-fixture.ts'

export const OWNER = { cluster: 'hearsay', name: 'a' }

/** The folder must belong to `OWNER`, and have no checkpoint. */
export function recordsIn(dataDir: string): readonly LogRecord[] {
  const segments = readdirSync(dataDir).filter((name) => name.endsWith('.log'))
  const image = new Map(segments.map((name) => [name, Uint8Array.from(readFileSync(join(dataDir, name)))]))
  const { error, records } = openImage(image, OWNER)
  expect(error).toBeUndefined()
  return records
}
