/** Each kind of fault has a label that fits the screen of a phone without being truncated. */

import { describe, expect, it } from 'vitest'
import { FAULT_FAMILIES, type Fault } from '../../../sim/faults/index.ts'
import { nodeNames } from '../../../sim/plan/swarm.ts'
import { faultLabel } from '../../../sim/report/fault-labels.ts'
import { widthOf } from '../../../sim/report/page/board/fault-rows.ts'
import { seededRng } from '../../../sim/seeded-rng.ts'

/** The width of the picture on a screen of 390 px. */
const PHONE_PICTURE_PX = 310

describe('the label of a fault', () => {
  it.each(FAULT_FAMILIES)('is complete and fits a phone, in small and large clusters: $kind', (family) => {
    const rng = seededRng(1)
    for (let nodes = 1; nodes <= 50; nodes++) {
      const drawn = family.draw(rng, { names: nodeNames(nodes), fsync: 'always' })
      const label = faultLabel({ ...drawn, kind: family.kind, atMs: 0 })
      expect(label).not.toMatch(/^$|undefined|NaN|…/)
      expect(widthOf(label), label).toBeLessThan(PHONE_PICTURE_PX)
    }
  })

  const when = { atMs: 0, forMs: 1_000 }
  it.each<[string, Fault]>([
    ['partition: n3 cut off', { ...when, kind: 'partition', parts: [['n3'], ['n1', 'n2']] }],
    ['partition into 3 parts', { ...when, kind: 'partition', parts: [['n1'], ['n2'], ['n3']] }],
    ['fsync fails at n5', { ...when, kind: 'failedSync', node: 'n5', syncs: 2 }],
    ["n1's clock is 12 s behind", { ...when, kind: 'skew', node: 'n1', offMs: -12_300 }],
  ])('says what happened: %s', (label, fault) => {
    expect(faultLabel(fault)).toBe(label)
  })
})
