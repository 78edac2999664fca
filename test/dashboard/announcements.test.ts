/** What the dashboard announces about a cluster, given the real findings of the diagnosis. */

import { describe, expect, it } from 'vitest'
import type { MemberReport, StatusReport } from '../../src/core/protocol/report.ts'
import { type Announcement, announcementsOf } from '../../src/dashboard/health/announcements.ts'
import { divergenceNote } from '../../src/dashboard/health/divergence.ts'
import { reachabilityOf } from '../../src/dashboard/health/reachability.ts'
import { adviceSentences } from '../../src/dashboard/health/sentences.ts'
import { graphOf } from '../../src/dashboard/picture/cluster-graph.ts'
import { layOut } from '../../src/dashboard/picture/layout.ts'
import { diagnose } from '../../src/diagnosis/diagnosis.ts'
import type { NodeInspection } from '../../src/diagnosis/node-inspection.ts'
import { depth } from '../support/depth.ts'
import { memberReport } from '../support/peer.ts'
import { statusReport } from '../support/status-report.ts'

type Answer = NodeInspection & { readonly name: string }

const NAMES = ['n1', 'n2', 'n3']
const DEAD = { status: 'dead', statusForMs: 14_500, silentMs: 18_600 } as const

/** The answers of the nodes on these sides. Each sees all other `names` as `absent`. The first three are the voters. */
function cluster(sides: readonly string[][], names = NAMES, absent: Partial<MemberReport> = DEAD): Answer[] {
  return sides.flatMap((side) =>
    side.map((name) => {
      const available = NAMES.filter((voter) => side.includes(voter))
      const awaited = names.filter((other) => !side.includes(other))
      const status: Partial<StatusReport> = {
        name,
        state: 'running',
        disk: 'ok',
        clock: 'ok',
        keys: 1,
        voters: NAMES,
        quorum: { exists: available.length > 1, available, failuresTolerated: 0, isSelfNamed: true },
        stalenessMs: awaited.length === 0 ? 500 : 18_900,
        stableTimeAwaits: awaited,
      }
      const members = names.map((other) =>
        memberReport({
          name: other,
          origin: other,
          self: other === name,
          address: 'ws://node',
          ...(awaited.includes(other) ? absent : {}),
        }),
      )
      return { name, url: '', roundTripMs: 1, aheadMs: 0, status: statusReport(status), members }
    }),
  )
}

/** `silent`: the nodes that do not answer the server. */
function announce(answers: readonly Answer[], ...silent: string[]): readonly Announcement[] {
  return announcementsOf([...answers, ...silent.map((name) => ({ name }))], diagnose(answers))
}

const titlesOf = (announcements: readonly Announcement[]): string[] => announcements.map(({ title }) => title)

/** Changes the status of n1. */
function withStatus(answers: readonly Answer[], change: Partial<StatusReport>): Answer[] {
  return answers.map((one) => (one.name === 'n1' ? { ...one, status: { ...one.status, ...change } } : one))
}

it('announces a healthy cluster, with nothing to do', () => {
  expect(announce(cluster([NAMES]))).toMatchObject([
    { verdict: 'ok', title: 'n1, n2 and n3 are connected', remedy: undefined },
  ])
})

describe('a partition', () => {
  const partitioned = cluster([['n1', 'n2'], ['n3']])

  it('is announced once, with one duration, the lost quorum and a remedy', () => {
    expect(announce(partitioned)).toEqual([
      {
        verdict: 'fail',
        title: 'Network partition',
        sentences: [
          'n3 has been cut off from n1 and n2 for 19 s.',
          'Each side keeps accepting writes, but sees only its own.',
          'n3 has no quorum, so leases and agreed calls fail there.',
        ],
        remedy: expect.stringMatching(/^Repair the network\./),
      },
    ])
  })

  it('has no second duration in the diagram', () => {
    expect(graphOf(partitioned).sides.flatMap((side) => side.flatMap(({ notes }) => notes))).toEqual([])
  })

  it('names all of three sides', () => {
    const [only] = announce(cluster([['n1'], ['n2'], ['n3']]))
    expect(only?.sentences[0]).toBe('The cluster has been split into 3 sides for 19 s: n3; n1; n2.')
  })

  it('does not hide a lost quorum that has another cause', () => {
    const quorum = { exists: false, available: [], failuresTolerated: 0, isSelfNamed: true }
    expect(titlesOf(announce(withStatus(partitioned, { quorum })))).toEqual(['Network partition', 'No quorum'])
  })

  it.each([2, 3, 4, 5, 7, depth(6, 9)])(
    'of %i nodes has its sides named in the order in which they are drawn',
    (size) => {
      const names = Array.from({ length: size }, (_, at) => `n${at + 1}`)
      for (let split = 1; split < 2 ** (size - 1); split++) {
        const sides = [0, 1].map((bit) => names.filter((_, at) => ((split >> at) & 1) === bit))
        const answers = cluster(sides, names)
        const [first = [], second = []] = reachabilityOf(answers).sides
        for (const width of [330, 1_200]) {
          const { positions, dividers } = layOut(graphOf(answers).sides, width)
          const axis = dividers[0]?.from.x === dividers[0]?.to.x ? 'x' : 'y'
          const along = (name: string): number => positions.get(name)?.[axis] ?? Number.NaN
          expect(Math.max(...first.map(along)), `${sides.join(' | ')}`).toBeLessThan(Math.min(...second.map(along)))
        }
      }
    },
  )
})

describe('a missing node', () => {
  it('is announced once, although it is a voter too', () => {
    expect(announce(cluster([['n1', 'n3']]), 'n2')).toMatchObject([
      { verdict: 'fail', title: 'n2 is not responding', remedy: expect.stringContaining('`hearsay forget n2 --url ') },
    ])
  })

  it('is announced although the server has not queried it', () => {
    expect(titlesOf(announce(cluster([['n1', 'n3']])))).toEqual(['n2 is not responding'])
  })

  it('is a warning if it has stopped cleanly', () => {
    const answers = cluster([['n1', 'n3']], NAMES, { ...DEAD, status: 'left' })
    expect(announce(answers, 'n2')).toMatchObject([{ verdict: 'warn', title: 'n2 has stopped' }])
  })

  it('shares its announcement with other missing nodes', () => {
    expect(titlesOf(announce(cluster([['n1']]), 'n2', 'n3'))).toEqual(['n2 and n3 are not responding', 'No quorum'])
  })

  it('comes with the command that replaces it, if it is a fixed voter', () => {
    const quorum = { exists: true, available: ['n1', 'n3'], failuresTolerated: 0, isSelfNamed: false }
    const answers = cluster([['n1', 'n3']]).map((one) => ({ ...one, status: { ...one.status, quorum } }))
    expect(announce(answers, 'n2')[0]?.remedy).toContain('`hearsay voters replace n2 MEMBER --url ')
  })

  it('is a failure if no other node answers either', () => {
    expect(announce([], ...NAMES)).toMatchObject([{ verdict: 'fail', title: 'No node is responding' }])
  })

  it('counts as alive and as a voter while one side of a partition reaches it', () => {
    const answers = cluster([['n1'], ['n2', 'n3']]).slice(0, 2)
    const linked = answers.map((one) => ({
      ...one,
      members: one.members?.map((member) => ({ ...member, linked: member.status === 'alive' })),
    }))
    const announcements = announce(linked, 'n3')
    expect(titlesOf(announcements)).toEqual(['Network partition', 'No answer from n3'])
    expect(announcements[0]?.sentences).toContain('n1 has no quorum, so leases and agreed calls fail there.')
  })

  it('is not called dead while only the server cannot reach it', () => {
    expect(titlesOf(announce(cluster([NAMES]).slice(0, 2), 'n3'))).toEqual(['No answer from n3'])
  })
})

it.each<[string, Partial<StatusReport>]>([
  ['A disk is full', { disk: 'full' }],
  ['A disk has failed', { disk: 'failed' }],
  ['A disk is slow', { disk: 'slow' }],
  ['A node is starting', { state: 'recovering' }],
  ['A node is catching up', { awaitedMembers: ['n2'] }],
  ['A node cannot join its cluster', { unmetSeeds: 'n9' }],
  ['A clock is wrong', { clock: 'behind' }],
  ['A certificate has expired', { certificateEndMs: 0 }],
  ['Memory is nearly full', { heapShare: 0.9 }],
  ['Reads may be stale', { stalenessMs: 60_000 }],
])('gives a finding a title, a sentence and a remedy: %s', (title, change) => {
  const sentence = expect.stringMatching(/^(n1|[A-Z]).*\.$/)
  expect(announce(withStatus(cluster([NAMES]), change))).toMatchObject([
    { title, sentences: [sentence], remedy: expect.stringMatching(/^[A-Z`].*\.$/) },
  ])
})

it('splits advice into sentences, and marks its commands', () => {
  const advice = 'n1 is down (see this; or that); start it, or run: hearsay forget n1; or wait'
  expect(adviceSentences(advice, NAMES)).toBe(
    'n1 is down (see this; or that). Start it, or run `hearsay forget n1`; or wait.',
  )
})

describe('the Keys view', () => {
  it('has no note in a healthy cluster', () => {
    expect(divergenceNote(cluster([NAMES]), 'n1')).toBeUndefined()
  })

  it('names the other side of a partition', () => {
    expect(divergenceNote(cluster([['n1', 'n2'], ['n3']]), 'n3')).toMatch(/n3, which cannot reach n1 and n2\..* differ/)
  })

  it('warns too if the partition hides the other side from the server', () => {
    expect(divergenceNote([...cluster([['n1', 'n2']]), { name: 'n3' }], 'n1')).toMatch(/cannot reach n3\..* differ/)
  })

  it('has no note about a node that has stopped cleanly', () => {
    expect(divergenceNote(cluster([['n1', 'n2']], NAMES, { status: 'left' }), 'n1')).toBeUndefined()
  })
})

describe('a star', () => {
  const hubs = (shop: Partial<MemberReport>): Answer[] =>
    cluster([NAMES], [...NAMES, 'shop'], { linked: true, ...shop }).map((one) => ({
      ...one,
      status: { ...one.status, stalenessMs: 500, stableTimeAwaits: [] },
    }))

  it('is healthy with a dial-only shop', () => {
    expect(announce(hubs({ address: '' }))).toMatchObject([{ verdict: 'ok', title: 'All 4 nodes are connected' }])
  })

  it('is healthy if a shop without the option cannot be queried', () => {
    expect(titlesOf(announce(hubs({ needsRelayForMs: 60_000 }), 'shop'))).toEqual(['All 4 nodes are connected'])
  })

  it('gets the advice to set dialOnly on such a shop', () => {
    const advised = diagnose(hubs({ needsRelayForMs: 60_000 })).filter(({ advice }) => advice?.includes('--dial-only'))
    expect(advised).toMatchObject([{ verdict: 'ok', what: 'shop reaches other members through a relay' }])
  })

  it('warns about a live member without a relay', () => {
    const answers = withStatus(hubs({ address: '' }), { unreachableMembers: ['shop'] })
    expect(titlesOf(announce(answers))).toEqual(['Some nodes cannot reach each other'])
  })
})
