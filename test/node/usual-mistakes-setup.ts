/** What the quick and the slow tests of `usual-mistakes` share. */

import type { Logger } from '../../src/core/ports.ts'

export function recordWarnings(): { logger: Logger; warnings: string[] } {
  const warnings: string[] = []
  const ignore = (): void => {}
  const warn = (fields: object, text: string): void => void warnings.push(`${text} ${JSON.stringify(fields)}`)
  return { warnings, logger: { debug: ignore, info: ignore, warn, error: warn } }
}
