/** What a status says about a node that may be separated from its cluster. */

import { expect, it } from 'vitest'
import { isStray, whyCutOff } from '../../src/core/protocol/isolation.ts'
import type { StatusReport } from '../../src/core/protocol/report.ts'
import { statusReport } from '../support/status-report.ts'

const ALONE = { alive: 1, suspect: 0, dead: 0, left: 0 }
const silentSeeds = ['n2:7070']

it.each<[string, Partial<StatusReport>, 'stray' | 'cut off' | 'connected']>([
  ['a node without seeds', {}, 'connected'],
  ['a node with an outdated seed', { silentSeeds, members: { ...ALONE, alive: 2 } }, 'connected'],
  ['a node on the majority side', { members: { ...ALONE, alive: 2, dead: 1 } }, 'connected'],
  ['hubs whose shops have shut down', { members: { ...ALONE, alive: 2, left: 5 } }, 'connected'],
  ['a hub whose only peer has shut down', { silentSeeds, members: { ...ALONE, left: 1 } }, 'connected'],
  ['a hub that misses the other hub at night', { members: { ...ALONE, dead: 1, left: 5 } }, 'cut off'],
  ['one half of a cluster', { members: { ...ALONE, dead: 1 } }, 'cut off'],
  ['a node that suspects its peers', { members: { ...ALONE, suspect: 2 } }, 'cut off'],
  ['a node that a seed refuses', { refusal: 'another secret' }, 'cut off'],
  ['the last member of a cluster', { silentSeeds, formerMembers: 1 }, 'cut off'],
  ['a node that has founded a cluster beside silent seeds', { silentSeeds, formerMembers: 0 }, 'stray'],
  ['a node that waits for its seeds', { unmetSeeds: 'n2:7070 (timeout)' }, 'stray'],
])('judges %s', (_, facts, verdict) => {
  const status = statusReport({ members: ALONE, ...facts })
  expect(isStray(status)).toBe(verdict === 'stray')
  expect(whyCutOff(status) === undefined).toBe(verdict === 'connected')
})
