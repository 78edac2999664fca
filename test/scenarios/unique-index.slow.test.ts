/** The manual's recipe for a record with a unique index, under competing callers that are delayed and crash. */

import { expect, it } from 'vitest'
import { seededRng } from '../../sim/seeded-rng.ts'
import type { Store } from '../../src/client/store/store.ts'
import { DocPage } from '../support/doc-page.ts'
import { startVoter } from '../support/nodes.ts'

interface Recipe {
  setEmail(id: string, email: string): Promise<boolean>
  findByEmail(email: string): Promise<string | undefined>
}

const IDS = ['m1', 'm2', 'm3', 'm4']
const EMAILS = ['x', 'y', 'z']

function recipeOver(members: Store, emails: Store): Recipe {
  const block = new DocPage('docs/agreed-writes.md').blocks('js').find((text) => text.includes('setEmail')) ?? ''
  const functions = block.slice(block.indexOf('const agree'), block.indexOf('console.log'))
  return new Function('members', 'emails', `${functions}\nreturn { setEmail, findByEmail }`)(members, emails)
}

it('gives an address to at most one record, which the index finds, and loses no free address', async () => {
  const node = await startVoter()
  const rng = seededRng(1)
  const unreliable = (store: Store): Store => {
    const before = async (): Promise<void> => {
      while (rng() < 0.6) await node.get('other', { agree: true })
      if (rng() < 0.05) throw new Error('crashed')
    }
    const calls = (['getEntry', 'put', 'update'] as const).map((name) => [
      name,
      (...args: unknown[]) => before().then(() => Reflect.apply(store[name], store, args)),
    ])
    return Object.fromEntries(calls)
  }
  const members = node.sub<{ email?: string }>('members/')
  const emails = node.sub('emails/')
  const recipe = recipeOver(members as Store, emails)
  const crashing = recipeOver(unreliable(members as Store), unreliable(emails))
  const holdersOf = async (email: string): Promise<string[]> => {
    const records = await members.getMany(IDS)
    return IDS.filter((_, at) => records[at]?.email === email)
  }
  for (let round = 0; round < 30; round++) {
    const attempts = IDS.map((id) => crashing.setEmail(id, EMAILS[Math.floor(rng() * EMAILS.length)] ?? ''))
    for (const result of await Promise.allSettled(attempts))
      if (result.status === 'rejected') expect(result.reason.message).toMatch(/crashed|too many/)
    for (const email of EMAILS) {
      const found = await recipe.findByEmail(email)
      expect(await holdersOf(email), `round ${round}`).toEqual(found === undefined ? [] : [found])
    }
    // All addresses become free, but their claims stay.
    for (const id of IDS) await members.update(id, () => ({}))
    expect(await recipe.setEmail('m1', 'x')).toBe(true)
    await members.update('m1', () => ({}))
  }
})
