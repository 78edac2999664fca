/** A device reports a map, set or ranking that is too large for its entry, instead of showing `null`. */

import { expect } from 'vitest'
import { itOnDevice as it } from '../support/device-bench.ts'
import { startNode, until } from '../support/nodes.ts'

const MEMBERS = Array.from({ length: 1_200 }, (_, at) => String(at).padStart(900, '0'))

it('reports the key, and shows the others', async ({ device }) => {
  const node = await startNode()
  await node.put('notes/null', null)
  await node.set('notes/set').add(...MEMBERS)
  const codes: string[] = []
  const notes = await device(node.url, { onError: ({ code }) => codes.push(code) })
  await notes.sync()
  expect([...notes]).toEqual([['null', null]])
  await until('the error is reported', () => codes.includes('ERR_VALUE_TOO_LARGE'))
})
