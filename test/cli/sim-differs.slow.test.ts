/**
 * A replay whose trace differs from the first run violates I16, even if all other invariants held. The command reports
 * this, and can write an HTML report and a test.
 */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeEach, expect, it, onTestFinished, vi } from 'vitest'
import { simReplay } from '../../sim/command.ts'
import type { SimArgs } from '../../sim/command-options.ts'
import { World } from '../../sim/time/world.ts'
import { newFolder } from '../platform/folders.ts'

/** Each trace differs, as if the run had read the clock of the machine. */
beforeEach(() => {
  let runs = 0
  const differing = vi.spyOn(World.prototype, 'traceHash')
  differing.mockImplementation(() => (++runs).toString(16).padStart(16, '0'))
  onTestFinished(() => differing.mockRestore())
})

const ARGS: SimArgs = {
  ...{ seeds: 1, from: 1, nodes: 2, seconds: 1, ops: 2, faults: ['none'], scenario: undefined, jobs: 1 },
  ...{ until: undefined, shrink: undefined, report: undefined, plan: undefined, trace: false, json: false },
}

async function replayed(more: Partial<SimArgs>): Promise<{ readonly held: boolean; readonly text: string }> {
  const lines: string[] = []
  const out = { line: async (text: string) => void lines.push(text), progress: () => undefined, program: 'hearsay sim' }
  const held = await simReplay('1', { ...ARGS, ...more }, out)
  return { held, text: lines.join('\n') }
}

it('reports a different trace as a violation, and no invariants as held', async () => {
  for (const trace of [false, true]) {
    const { held, text } = await replayed({ trace })
    expect(held).toBe(false)
    expect(text).toMatch(
      /^I16 is broken: the same seed always gives the same run\n {2}the first run has trace 0.*, the second run has 0/m,
    )
    expect(text).not.toMatch(/invariants held/i)
  }
  const { text } = await replayed({ json: true })
  expect(JSON.parse(text)).toMatchObject({ violation: { id: 'I16' } })
})

it('writes a picture and a test of the violation', async () => {
  const folder = newFolder()
  const [report, shrink] = [join(folder, 'run.html'), join(folder, 'small.test.ts')]
  const { text } = await replayed({ report, shrink })
  expect(readFileSync(report, 'utf8')).toContain('I16 broken')
  expect(readFileSync(shrink, 'utf8')).toContain('I16: the same seed always gives the same run')
  expect(text).toMatch(/small\.test\.ts: shrank \d+ steps to 0, /)
})
