/** I37 accepts a staleness that omits a write if the node could not have known better. */

import { expect, it } from 'vitest'
import { counterOf } from '../../sim/oracle/exemptions.ts'
import { replicaOf, sceneAt } from './running-scene.ts'

it.each([true, false])(
  'two of four nodes may forget the others if one of those had stopped, with isDiskless: %s',
  (isDiskless) => {
    const scene = sceneAt(25_000, {
      nodes: 4,
      clients: 3,
      isDiskless,
      forgetAfterMs: 10_500,
      steps: [
        {
          kind: 'rollingRestart',
          atMs: 3_000,
          forMs: 30_000,
          order: ['n4'],
          everyMs: 0,
          downMs: 30_000,
          isOrderly: true,
        },
        { kind: 'move', atMs: 3_000, client: 'c3', node: 'n3' },
        {
          kind: 'partition',
          atMs: 6_000,
          forMs: 30_000,
          parts: [
            ['n1', 'n2'],
            ['n3', 'n4', 'c3'],
          ],
        },
        { kind: 'put', atMs: 7_000, client: 'c3', key: 'k', value: 'v' },
      ],
    })
    expect(replicaOf(scene, 'n3').store.held('k')).toBeDefined()
    expect(replicaOf(scene, 'n1').store.held('k')).toBeUndefined()
    expect(replicaOf(scene, 'n1').stalenessMs(scene.node('n1').now())).toBeLessThan(5_000)
  },
)

it('the write of a forgotten member counts only from the meeting with a new member that has it', () => {
  const scene = sceneAt(30_000, {
    clients: 3,
    seedCount: 3,
    forgetAfterMs: 10_500,
    steps: [
      { kind: 'move', atMs: 2_000, client: 'c3', node: 'n3' },
      {
        kind: 'partition',
        atMs: 3_000,
        forMs: 19_000,
        parts: [
          ['n1', 'n2'],
          ['n3', 'j1', 'c3'],
        ],
      },
      { kind: 'put', atMs: 4_000, client: 'c3', key: 'k', value: 'v' },
      { kind: 'join', atMs: 5_000, forMs: 0, name: 'j1' },
      { kind: 'crash', atMs: 10_000, forMs: 30_000, node: 'n3', isSilent: false },
    ],
  })
  expect(scene.ledger.exemptions.counts()).toHaveProperty([counterOf('writeAtNewMember')])
})

it('a clock that was set forward hides the delay of a heartbeat, also if a probe delivers it', () => {
  const scene = sceneAt(4_500, {
    nodes: 2,
    clients: 2,
    steps: [
      { kind: 'move', atMs: 2_000, client: 'c2', node: 'n2' },
      { kind: 'hold', atMs: 3_000, forMs: 10_000, links: [['n2', 'n1']] },
      { kind: 'skew', atMs: 3_100, forMs: 10_000, node: 'n2', offMs: 6_000, isBelieved: true },
      { kind: 'put', atMs: 4_600, client: 'c2', key: 'k', value: 'v' },
    ],
  })
  const { heartbeat } = replicaOf(scene, 'n2')
  scene.world.run(6_000)
  const message = { heartbeat, body: { kind: 'probe', number: 1, member: 'n1' } } as const
  replicaOf(scene, 'n1').step(scene.node('n1').now(), { kind: 'message', from: 'n2', message })
  for (const checker of scene.checkers) checker.sample?.()
  expect(scene.ledger.exemptions.counts()).toHaveProperty([counterOf('delayHiddenByWrongClock')])
})
