/** The manual's recipe for a record with a unique index, under competing callers that are delayed and crash. */

import { expect, it } from 'vitest'
import { seededRng } from '../../sim/seeded-rng.ts'
import type { Store } from '../../src/client/store/store.ts'
import { DocPage } from '../support/doc-page.ts'
import { startVoter } from '../support/nodes.ts'

const IDS = ['m1', 'm2', 'm3', 'm4']
const EMAILS = ['u', 'v', 'w', 'x', 'y', 'z']

function setEmailOver(kv: Partial<Store>): (id: string, email: string) => Promise<void> {
  const block = new DocPage('docs/agreed-writes.md').blocks('js').find((text) => text.includes('setEmail')) ?? ''
  const recipe = block.slice(block.indexOf('async function'), block.indexOf('await setEmail'))
  return new Function('kv', `${recipe}\nreturn setEmail`)(kv)
}

it('gives an address to at most one record, which the index finds, and loses no free address', async () => {
  const node = await startVoter()
  const rng = seededRng(1)
  const before = async (): Promise<void> => {
    while (rng() < 0.6) await node.get('other', { agree: true })
    if (rng() < 0.05) throw new Error('crashed')
  }
  const calls = (['getEntry', 'batch'] as const).map((name) => [
    name,
    (...args: unknown[]) => before().then(() => Reflect.apply(node[name], node, args)),
  ])
  const setEmail = setEmailOver(Object.fromEntries(calls))
  let successes = 0
  for (let round = 0; round < 30; round++) {
    const attempts = [...IDS, ...IDS].map((id) => setEmail(id, EMAILS[Math.floor(rng() * EMAILS.length)] ?? ''))
    for (const result of await Promise.allSettled(attempts)) {
      if (result.status === 'rejected') expect(result.reason.message).toMatch(/crashed|not the expected one/)
      else successes++
    }
    const records = await node.sub<{ email: string }>('members/').getMany(IDS)
    const holders = EMAILS.map((email) => IDS.filter((_, at) => records[at]?.email === email))
    const indexed = await node.sub('emails/').getMany(EMAILS)
    expect(holders, `round ${round}`).toEqual(indexed.map((id) => (id === undefined ? [] : [id])))
  }
  expect(successes).toBeGreaterThan(30)
})
