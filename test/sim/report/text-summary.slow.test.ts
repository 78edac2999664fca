/** The summary of a replay explains why its figures differ from those in the last lines. */

import { expect, it } from 'vitest'
import { Recorder } from '../../../sim/report/recorder.ts'
import { textSummary } from '../../../sim/report/text-summary.ts'
import { runPlan } from '../../../sim/run/run.ts'
import { scenarioPlan } from '../../../sim/scenarios/index.ts'

it('says which writes it counts, and that they continued after the nodes agreed', () => {
  const plan = scenarioPlan('split-brain', 1)
  const recorder = new Recorder({ withFrames: false })
  runPlan(plan, { recorder, checkers: [] })
  const summary = textSummary(recorder.finish(plan, '', undefined)).join('\n')
  expect(summary).toContain('Counts each key of a batch, acknowledged or not.')
  expect(summary).toMatch(/after the last fault ended\. Writes continued until \d/)
})
