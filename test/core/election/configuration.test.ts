/** Released nodes store and exchange the configuration as JSON, so its field names must not follow those of the code. */

import { expect, it } from 'vitest'
import {
  type Configuration,
  decodeConfiguration,
  encodeConfiguration,
} from '../../../src/core/election/base/configuration.ts'

const STORED = '{"isSelfNamed":true,"next":8,"phase":{"kind":"decided","holders":[{"node":"a","stamp":5}]}}'
const DECIDED: Configuration = {
  isAutomatic: true,
  next: 8,
  phase: { kind: 'decided', holders: [{ node: 'a', incarnation: 5 }] },
}

it('writes the JSON of released nodes', () => {
  expect(Buffer.from(encodeConfiguration(DECIDED)).toString()).toBe(STORED)
})

it('reads the JSON of released nodes', () => {
  expect(decodeConfiguration(Buffer.from(STORED))).toEqual(DECIDED)
})

it.each(['', 'null', '{}', STORED.replace('stamp', 'other')])(
  'finds no configuration in the saved state "%s"',
  (text) => {
    expect(decodeConfiguration(Buffer.from(text))).toBeUndefined()
  },
)
