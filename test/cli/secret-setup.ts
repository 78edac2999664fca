/** What the quick and the slow tests of `secret` share. */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { newFolder } from '../platform/folders.ts'

export const S = 'S'.repeat(40)
export const T = 'T'.repeat(40)

export function secretFile(text: string): string {
  const path = join(newFolder(), 'secret')
  writeFileSync(path, text, { mode: 0o600 })
  return path
}
