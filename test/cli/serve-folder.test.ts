/** `hearsay serve` keeps its data only in memory if the user says so, and never by an omission. */

import { describe, expect, it } from 'vitest'
import { chooseFolder } from '../../src/cli/verbs/serve-folder.ts'

const ALONE = { seeds: [], inMemory: false }
const MEMBER = { seeds: ['a:7070'], inMemory: false }

it.each([
  [undefined, './hearsay-data'],
  ['n1', './hearsay-data-n1'],
])('a node without seeds and with the name %s uses %s', (name, dataDir) => {
  expect(chooseFolder({ ...ALONE, name }, {})).toEqual({ kind: 'default', dataDir })
})

it('a node with seeds must choose', () => {
  expect(() => chooseFolder(MEMBER, {})).toThrow(/--data-dir .* --in-memory .* HEARSAY_IN_MEMORY=1/)
})

it.each([ALONE, MEMBER])('--in-memory gives no folder to a node with the seeds $seeds', (args) => {
  expect(chooseFolder({ ...args, inMemory: true }, {}).dataDir).toBeUndefined()
})

describe('with both a folder and inMemory', () => {
  const BOTH = { ...MEMBER, dataDir: 'data', inMemory: true }

  it.each([
    [{ HEARSAY_DATA_DIR: 'data' }, undefined],
    [{ HEARSAY_IN_MEMORY: '1' }, 'data'],
  ])('the flag overrides %j', (env, dataDir) => {
    expect(chooseFolder(BOTH, env).dataDir).toBe(dataDir)
  })

  it.each([{}, { HEARSAY_DATA_DIR: 'data', HEARSAY_IN_MEMORY: '1' }])('the node is refused with %j', (env) => {
    expect(() => chooseFolder(BOTH, env)).toThrow('both')
  })
})
