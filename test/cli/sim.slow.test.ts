/** `hearsay sim` selects faults, and reports, reduces and replays a failure. */

import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { parsePlan } from '../../sim/plan/plan-text.ts'
import { drawPlan, SWARM_DEFAULTS } from '../../sim/plan/swarm.ts'
import { newFolder } from '../platform/folders.ts'
import { recordingIn } from '../sim/report/sample-recording.ts'
import { run } from './command.ts'

/** A short run that fails as expected. */
const FAILING =
  'sim run --faults lyingSync,powerLoss --nodes 2 --seconds 4 --ops 10 --from 288 --seeds 1 --jobs 1'.split(' ')

describe('sim run', () => {
  it('uses only the given faults', async () => {
    const flags = ['--seeds', '2', '--seconds', '5', '--nodes', '2', '--ops', '1', '--jobs', '1', '--json']
    const strikes = async (faults: string): Promise<string[]> => {
      const { stdout } = await run(['sim', 'run', '--faults', faults, ...flags])
      const result = JSON.parse(stdout) as { counts: Record<string, number> }
      expect(result).toMatchObject({ seeds: 2, failures: [], calls: expect.any(Number) })
      return Object.keys(result.counts).filter((name) => name.startsWith('strikes of'))
    }
    expect(await strikes('loss')).toEqual(['strikes of loss'])
    expect(await strikes('none')).toEqual([])
  })

  it('shows the broken rule and how to replay the run, reduces it, and draws it', async () => {
    const folder = newFolder()
    const [small, report] = [join(folder, 'small.test.ts'), join(folder, 'run.html')]
    const env = { npm_lifecycle_event: 'sim' }
    const { code, stdout } = await run([...FAILING, '--shrink', small, '--report', report], { env })
    expect(code).toBe(1)
    expect(stdout).toMatch(
      /^\nseed 288 failed after [\d.]+ simulated seconds\nI4 is broken: a crash never loses a write that was acknowledged as durable; .*\n/,
    )
    expect(stdout).toContain('\nkind: final data is lost, revived or miscounted\nreplay: npm run sim -- replay 288 ')
    expect(stdout).toMatch(/small\.test\.ts: shrank \d+ steps to \d, in \d+ runs/)
    expect(stdout).toMatch(/^failed seeds: 288$/m)
    expect(readFileSync(small, 'utf8')).toContain("kind: 'lyingSync'")
    expect(readFileSync(report, 'utf8')).toMatch(/^<!doctype html>/i)
    const asJson = await run([...FAILING, '--json'])
    expect(JSON.parse(asJson.stdout)).toMatchObject({ failures: [{ seed: 288, id: 'I4', kind: 'data' }] })
  })
})

describe('sim replay', () => {
  it('announces the run, and prints the summary of its report', async () => {
    const report = join(newFolder(), 'run.html')
    const { stdout, stderr } = await run(['sim', 'replay', '1', '--scenario', 'split-brain', '--report', report])
    const { lostUpdates } = recordingIn(readFileSync(report, 'utf8'))
    expect(stderr).toMatch(/^simulating \d+ s of \d nodes, seed 1\n/)
    expect(stdout).toMatch(/^ {2}at [\d.]+ s for [\d.]+ s: partition/m)
    expect(stdout).toContain(`\n${lostUpdates.length} lost updates.`)
    expect(stdout).toMatch(/^Agreed again at .* after the last fault ended/m)
  })

  it('keeps a copy of an edited plan that --plan replaces, even if the command is repeated', async () => {
    const file = join(newFolder(), 'plan.json')
    const replay = ['sim', 'replay', '3', '--seconds', '1', '--nodes', '2', '--json', '--plan', file]
    writeFileSync(file, 'edited')
    expect(JSON.parse((await run(replay)).stderr).warning.message).toContain('plan.json.replaced')
    expect(await run(replay)).toMatchObject({ code: 0, stderr: '' })
    expect(readFileSync(`${file}.replaced`, 'utf8')).toBe('edited')
  })

  it('writes the plan with a warning if it cannot keep a copy of the former one', async () => {
    const file = join(newFolder(), 'plan.json')
    writeFileSync(file, 'edited')
    mkdirSync(`${file}.replaced`)
    const { code, stderr } = await run(['sim', 'replay', '3', '--seconds', '1', '--nodes', '2', '--plan', file])
    expect(code).toBe(0)
    expect(stderr).toContain('could not be kept')
    expect(parsePlan(readFileSync(file, 'utf8')).seed).toBe(3)
  })

  it.each(['--plan', '--report', '--shrink'])('names %s if its value is empty', async (flag) => {
    const { code, stderr } = await run(['sim', 'replay', '3', flag, ''])
    expect(code).toBe(2)
    expect(stderr).toContain(`${flag} needs a file name`)
  })

  it('repeats the run of a seed, and of the plan that it wrote', async () => {
    const file = join(newFolder(), 'plan.json')
    const replay = ['sim', 'replay', '3', '--seconds', '1']
    const { code, stdout } = await run([...replay, '--plan', file])
    expect(code).toBe(0)
    expect(stdout).toEqual(expect.stringContaining('all invariants held'))
    const [, trace] = /^trace ([0-9a-f]{16}), the same in a second run$/m.exec(stdout) ?? []
    expect((await run([...replay, '--trace'])).stdout).toContain(`trace ${trace}, the same in a second run`)
    expect(parsePlan(readFileSync(file, 'utf8'))).toEqual(drawPlan({ ...SWARM_DEFAULTS, seed: 3, seconds: 1 }))
    const ofPlan = await run(['sim', 'replay', file, '--json'])
    expect(JSON.parse(ofPlan.stdout)).toMatchObject({ seed: 3, violation: null, trace })
  })
})
