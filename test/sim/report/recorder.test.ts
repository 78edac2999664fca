/** A recording says which nodes were cut off, which updates were lost, and when the nodes agreed again. */

import { beforeAll, describe, expect, it } from 'vitest'
import type { EventOf, Recording } from '../../../sim/history/recording.ts'
import { type Cluster, type SimulateResult, simulate } from '../../../sim/program/simulate.ts'
import { CutLog } from '../../../sim/report/cut-log.ts'
import { FingerprintLog } from '../../../sim/report/fingerprint-log.ts'
import { Board } from '../../../sim/report/page/board/board.ts'
import { Outcome } from '../../../sim/report/page/board/outcome.ts'
import { keyWords } from '../../../sim/report/page/board/words.ts'
import { textSummary } from '../../../sim/report/text-summary.ts'
import { recordingIn, writeOnBothSides } from './sample-recording.ts'

describe('the recording of a program that writes on both sides of a partition', () => {
  let run: Recording
  let outcome: Outcome

  beforeAll(async () => {
    const { report } = await simulate({ seconds: 1, workload: writeOnBothSides })
    run = recordingIn(report())
    outcome = new Outcome(run)
  })

  it('has the partition as a fault until the program heals it', () => {
    const faults = outcome.faults.map(({ label, atMs, untilMs }) => ({ label, forMs: Math.round(untilMs - atMs) }))
    expect(faults).toEqual([{ label: 'partition: n3 cut off', forMs: 8_000 }])
  })

  it('has the minority as cut off for that time', () => {
    expect(run.isolations).toEqual([{ node: 'n3', fromMs: outcome.faults[0]?.atMs, toMs: outcome.faultsEndMs }])
  })

  it('counts the writes of the program, and not those of the final checks', () => {
    expect([...outcome.writes].map(({ node }) => node)).toEqual(['n1', 'n3', 'n3'])
  })

  it('names an addition to a counter as the program has called it', () => {
    const calls = run.events.filter((event) => event.kind === 'call').map(({ words }) => words)
    expect(calls).toContain('counter.add visits')
  })

  it('has the lost update once, with both values', () => {
    const lost = { node: 'n1', value: '"day"' }
    const kept = { node: 'n3', value: '"night"' }
    expect(run.lostUpdates).toMatchObject([{ key: 'mode', lost, kept }])
  })

  it('keeps the first agreement after the fault in the summary if steady load makes the nodes differ later', () => {
    const divergences = [...run.divergences, { fromMs: 50_000, toMs: 52_000 }]
    expect(new Outcome({ ...run, divergences }).agreement).toEqual(outcome.agreement)
  })

  it('has the nodes agree again when the last of them receives the winning value', () => {
    const last = run.events.findLast((event) => event.kind === 'shown' && event.key === 'mode')
    expect(outcome.agreement).toEqual({ kind: 'again', atMs: last?.atMs })
  })
})

describe('the recording of a program', () => {
  it('has its other faults, which last until the end if the program fails', async () => {
    const { report } = await simulate({
      async workload(cluster) {
        cluster.pause('n1')
        cluster.hold('n2', 'n3')
        await cluster.sleep(100)
        cluster.crash('n1')
        cluster.disconnect(cluster.connect('n2'))
        await cluster.sleep(200)
        cluster.start('n1')
        await cluster.sleep(400)
        throw new Error('stop')
      },
    })
    const { faults } = new Outcome(recordingIn(report()))
    expect(faults.map(({ label, atMs, untilMs }) => [label, Math.round(untilMs - atMs)])).toEqual([
      ['n1 is paused', 100],
      ['link from n2 to n3 stalls', 700],
      ['n1 crashes', 200],
      ['c1 is offline', 600],
    ])
  })
})

describe('the trace of a program', () => {
  let result: SimulateResult

  async function workload(cluster: Cluster): Promise<void> {
    const client = cluster.connect('n1')
    for (const value of [{ on: true }, 42, '42']) await client.put('k', value)
    for (const amount of [5, 7, -2]) await client.counter('visits').add(amount)
    await client.counter('visits').set(100)
    await client.counter('visits').add(3)
    await client.map('cart').add('eggs', 6)
    await client.map('cart').set('milk', 2)
    await client.set('banned').add('eve')
  }

  beforeAll(async () => {
    result = await simulate({ seed: 5, nodes: 2, seconds: 1, fsync: 'interval', workload })
  })

  it.each([
    'writes k = {"on":true}',
    'writes k = 42',
    'writes k = "42"',
    'adds 6 to cart [eggs]',
    'writes cart [milk] = 2',
    'inserts banned [eve]',
  ])('says: %s', (words) => {
    expect(result.trace()).toContain(`${words} (version`)
  })

  it('has the amount of each increment', () => {
    expect(result.trace().match(/(?<=adds )\S+(?= to visits)/g)).toEqual(['5', '7', '-2', '3'])
  })

  it('has a call that repeats the run', async () => {
    const replay = new Function('simulate', 'workload', `return ${recordingIn(result.report()).replay}`)
    expect((await replay(simulate, workload)).traceHash).toBe(result.traceHash)
  })
})

describe('the nodes that are cut off', () => {
  const NODES = ['n1', 'n2', 'n3', 'n4']
  const started = NODES.map((node): EventOf<'process'> => ({ kind: 'process', atMs: 0, node, state: 'up' }))
  const cutOffBy = (links: string, processes = started): string[] => {
    const log = new CutLog()
    log.begin((from, to) => links.includes(`${from}-${to}`), NODES, 10)(20)
    return log
      .isolations(processes, 30)
      .map(({ node }) => node)
      .sort()
  }

  it('are all nodes if both sides are equal', () => {
    expect(cutOffBy('n1-n3 n1-n4 n2-n3 n2-n4')).toEqual(NODES)
  })

  it('do not include a node that reaches the others through a bridge', () => {
    expect(cutOffBy('n1-n3 n1-n4')).toEqual([])
  })

  it('include that node once its bridge is down', () => {
    expect(cutOffBy('n1-n3 n1-n4', [...started, { kind: 'process', atMs: 15, node: 'n2', state: 'down' }])).toEqual([
      'n1',
    ])
  })
})

describe('a node that has missed a write', () => {
  const log = new FingerprintLog()
  log.add(0, 'n1', 'old')
  log.add(0, 'n2', 'old')
  log.add(10, 'n1', 'new')

  it('keeps the nodes from agreeing while it may return', () => {
    expect(log.divergences(new Map())).toEqual([{ fromMs: 10, toMs: undefined }])
  })

  it('no longer counts once it is gone for good', () => {
    expect(log.divergences(new Map([['n2', 20]]))).toEqual([{ fromMs: 10, toMs: 20 }])
  })
})

describe('the recording of fields that are written on both sides, in both orders, at nodes whose clocks differ', () => {
  let run: Recording

  async function writeFields(cluster: Cluster): Promise<void> {
    const left = cluster.connect('n1').map('cart')
    const right = cluster.connect('n3').map('cart')
    await cluster.sleep(2_000)
    const heal = cluster.partition(['n1', 'n2'])
    await cluster.sleep(4_000)
    await left.set('milk', 1)
    await right.set('milk', 2)
    await right.set('eggs', 3)
    await left.set('eggs', 4)
    heal()
  }

  beforeAll(async () => {
    const faults = [{ kind: 'skew', node: 'n1', offMs: 2_000, atMs: 3_000, forMs: 10_000 }] as const
    run = recordingIn((await simulate({ seconds: 15, likeLocal: true, faults, workload: writeFields })).report())
  })

  it('explains by the clocks why an earlier write has won, and only that', () => {
    const lines = textSummary(run).filter((line) => line.includes(': lost'))
    expect(lines).toHaveLength(2)
    const explained = lines.flatMap((line) => {
      const [, keptClock, lostClock] =
        /earlier, but the clock of n\d read (\S+) s then, and that of n\d read (\S+) s/.exec(line) ?? []
      return keptClock === undefined ? [] : [Number(keptClock) > Number(lostClock)]
    })
    expect(explained).toEqual([true])
  })

  it.each([
    ['cart', ['cart [eggs]', 'cart [milk]']],
    ['cart [milk]', ['cart [milk]']],
  ])('finds %s by that name', (name, expected) => {
    const board = new Board(run)
    board.highlight(name)
    const names = [...board.outcome.writes].filter((write) => board.lit.has(write)).map(({ key }) => keyWords(key))
    expect([...new Set(names)].sort()).toEqual(expected)
    expect(board.ribbonChanges.length > 0, 'a ribbon shows only a single value').toBe(expected.length === 1)
  })
})
