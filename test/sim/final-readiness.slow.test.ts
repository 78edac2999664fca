/** I19: every node becomes ready after the last fault. The manual promises no time for that. */

import { expect, it, vi } from 'vitest'
import { joining } from '../../sim/checkers/members/joining.ts'
import { DEADLINE_MS } from '../../sim/oracle/waits.ts'
import { replicaOf, sceneAt } from './running-scene.ts'

it('waits for a node that is not ready at the end, but not beyond the deadline', () => {
  const scene = sceneAt(3_000)
  vi.spyOn(replicaOf(scene, 'n2'), 'awaitedMembers', 'get').mockReturnValue(['n3'])
  const checker = joining(scene)
  checker.finish?.()
  expect(checker.isUndecided?.()).toBe(true)
  scene.world.run(scene.world.nowMs + DEADLINE_MS)
  expect(() => checker.sample?.()).toThrow('n2 is still not ready, and awaits n3')
})

it.each([
  [true, []],
  [false, ['n3']],
])('with dialOnly %s, a restarted shop awaits links to %j', (dialOnly, awaited) => {
  const scene = sceneAt(19_000, {
    sites: ['n2', 'n3'].map((name) => ({ nodes: [name], isUnreachable: true, dialOnly })),
    steps: [{ kind: 'crash', atMs: 15_000, forMs: 200, node: 'n2', isSilent: false }],
  })
  expect(replicaOf(scene, 'n2').awaitedMembers).toEqual(awaited)
})
