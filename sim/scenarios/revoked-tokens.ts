/** The token of c3 is revoked while n3 misses many writes. Both c3 and c2, whose token is valid, keep writing at n3. */

import { REVOKED_PREFIX } from '../../src/core/model/key.ts'
import type { Step } from '../plan/plan.ts'
import { World } from '../time/world.ts'
import { planWith, type StoryFamily } from './scenario.ts'
import { puts } from './stuck-source.ts'

const AWAY_MS = 3_000
const RETURN_MS = 14_000
const WRITES_END_MS = 30_000
/** Long enough for a catch-up that begins again. */
const LENGTH_MS = 45_000
/** The backlog then takes more than ten seconds. */
const BYTES_PER_SECOND = 6_000
const BACKLOG_PUTS = 200

const AWAY = { atMs: AWAY_MS, forMs: RETURN_MS - AWAY_MS } as const
const DOWN: Step = { kind: 'crash', ...AWAY, node: 'n3', isSilent: false }
const CUT = { kind: 'partition', parts: [['n1', 'n2'], ['n3']] } as const

const STORIES: readonly (readonly Step[])[] = [
  [DOWN],
  [{ ...CUT, ...AWAY }],
  [{ kind: 'pause', ...AWAY, node: 'n3' }],
  [{ kind: 'emptyDisk', ...AWAY, node: 'n3' }],
  // The others collect a tombstone, so n3 must reconcile.
  [
    DOWN,
    { kind: 'forget', atMs: 4_000, forMs: 0, node: 'n1', member: 'n3' },
    { kind: 'delete', atMs: 4_500, client: 'c1', key: 'k4000' },
  ],
  // It starts isolated, and meets the others later.
  [DOWN, { ...CUT, atMs: RETURN_MS - 1_000, forMs: 4_000 }],
  // It reaches only a member that is behind too.
  [
    DOWN,
    { ...DOWN, node: 'n2' },
    { kind: 'partition', atMs: RETURN_MS - 1_000, forMs: 16_000, parts: [['n1'], ['n3']], bridge: 'n2' },
  ],
  // It restarts in the middle of its catch-up, and then reaches nobody.
  [DOWN, { ...DOWN, atMs: RETURN_MS + 8_000, forMs: 500 }, { ...CUT, atMs: RETURN_MS + 8_000, forMs: 7_000 }],
]

export const revokedTokens: StoryFamily = {
  name: 'revoked-tokens',
  text: 'A token is revoked while a node is absent, or while it catches up over a slow link. The node refuses that token long before it has the other data, and serves a valid one.',
  draw(seed) {
    const rng = new World(seed).rng('revocations')
    const revokedMs = Math.round(rng() < 0.7 ? 9_000 + rng() * 3_000 : RETURN_MS + 1_000 + rng() * 3_000)
    const slowMs = RETURN_MS - 500
    const steps: Step[] = [
      { kind: 'tokens', atMs: 1_000, forMs: LENGTH_MS, lifeMs: 600_000, everyMs: 600_000, admin: 'c1' },
      { kind: 'move', atMs: 2_000, client: 'c1', node: 'n1' },
      ...puts('c1', 4_000, BACKLOG_PUTS, 20),
      // More than one reply holds.
      ...Array.from({ length: Math.floor(rng() * 40) }, (_, at) => revoke(`other/${at}`, 8_100 + 20 * at)),
      revoke('c3', revokedMs),
      {
        kind: 'bandwidth',
        atMs: slowMs,
        forMs: LENGTH_MS - slowMs,
        nodes: ['n1', 'n2'],
        bytesPerSecond: BYTES_PER_SECOND,
      },
      ...(STORIES[seed % STORIES.length] ?? []),
      ...writesAtN3('c2', true),
      ...writesAtN3('c3', rng() < 0.7),
    ]
    return planWith({ seed, nodes: 3, lengthMs: LENGTH_MS, steps })
  },
}

/** A value that is not a time revokes future tokens too. */
function revoke(name: string, atMs: number): Step {
  return { kind: 'put', atMs, client: 'c1', key: REVOKED_PREFIX + name, value: `at ${atMs}` }
}

function writesAtN3(client: string, reconnects: boolean): readonly Step[] {
  const steps: Step[] = []
  for (let atMs = RETURN_MS - 2_000; atMs < WRITES_END_MS; atMs += 1_000) {
    if (reconnects || steps.length === 0) steps.push({ kind: 'move', atMs, client, node: 'n3' })
    steps.push({ kind: 'put', atMs: atMs + 600, client, key: client, value: `${client} ${atMs}` })
  }
  return steps
}
