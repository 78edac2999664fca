/** Saving a draft at a real node changes only what the user has changed. */

import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import type { Client } from '../../src/client/client.ts'
import { bytes } from '../../src/client/codecs/codec.ts'
import { conflictOf, draftOf, saveDraft } from '../../src/dashboard/keys/draft.ts'
import { readKey } from '../../src/dashboard/keys/key-value.ts'
import { type ValueForm, type ValueText, withForm } from '../../src/dashboard/parts/value-text.ts'
import { aCharacter } from '../core/arbitraries.ts'
import { startClient, startNode } from '../support/nodes.ts'

const HOUR_MS = 3_600_000
const encode = (text: string): Uint8Array => new TextEncoder().encode(text)
const connected = async (): Promise<Client<Uint8Array>> => startClient((await startNode()).url, { codec: bytes })

it('keeps the bytes, the expiry and the version through any view switches and a save', async () => {
  const client = await connected()
  const texts = fc.oneof(fc.string({ unit: aCharacter }), fc.json(), fc.constantFrom('a\r\nb', ' 42', '1e400', '00 ff'))
  const value = fc.oneof(fc.uint8Array(), texts.map(encode))
  const forms = fc.array(fc.constantFrom<ValueForm>('json', 'text', 'bytes'))
  await fc.assert(
    fc.asyncProperty(value, fc.constantFrom(HOUR_MS, undefined), forms, async (stored, ttl, switches) => {
      const { time } = await client.put('k', stored, { ttl })
      const before = await readKey(client, 'k')
      let draft = draftOf(before)
      for (const form of switches) draft = { ...draft, value: withForm(draft.value as ValueText, form) as ValueText }
      await saveDraft(client, 'k', draft, before)
      const after = await client.getEntry('k')
      expect(after?.value.toHex()).toBe(stored.toHex())
      expect(after?.expiresAt).toBe(before?.expiresAt)
      expect(after?.version.time).toBe(time)
    }),
  )
})

it('sets the expiry of a counter without cancelling the increments since the edit began', async () => {
  const client = await connected()
  await client.counter('n').add(5)
  const draft = { ...draftOf(await readKey(client, 'n')), ttl: '1h' }
  await client.counter('n').add(2)
  const current = await readKey(client, 'n')
  expect(conflictOf(draft, current)).toBeUndefined()
  await saveDraft(client, 'n', draft, current)
  expect(await client.counter('n').get()).toBe(7)
  expect((await client.getEntry('n'))?.expiresAt).toBeDefined()
})

it('does not make a value permanent that has expired during the edit', async () => {
  const client = await connected()
  const { time, origin } = await client.put('k', encode('1'))
  const draft = draftOf({ value: encode('1'), version: { time, origin }, expiresAt: 1 })
  await client.delete('k')
  const edited = { ...draft, value: { ...(draft.value as ValueText), text: '2' } }
  await expect(saveDraft(client, 'k', edited, null)).rejects.toThrow(/has expired/)
})
