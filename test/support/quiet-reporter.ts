/**
 * Prints failures and the totals. It also names each quick file that took too long, so that `npm test` stays quick. That
 * is no failure, because the duration depends on the machine.
 */

import { MinimalReporter, type TestModule } from 'vitest/node'
import { IS_FULL_DEPTH } from './depth.ts'

/** About twice the duration of the longest quick files on two cores. */
const QUICK_FILE_MS_MAX = 8_000

export class QuietReporter extends MinimalReporter {
  override onTestRunEnd(...run: Parameters<MinimalReporter['onTestRunEnd']>): void {
    const [modules] = run
    for (const line of modules.flatMap(slownessOf)) this.log(line)
    super.onTestRunEnd(...run)
  }
}

function slownessOf(module: TestModule): string[] {
  const { duration } = module.diagnostic()
  const isQuickRun = module.project.name === 'quick' && !IS_FULL_DEPTH
  if (!isQuickRun || duration <= QUICK_FILE_MS_MAX) return []
  const seconds = Math.round(duration / 1_000)
  return [`${module.relativeModuleId} took ${seconds} s. Speed it up, or move its long tests to a .slow.test.ts file.`]
}
