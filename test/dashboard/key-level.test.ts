/** Browsing keys level by level: no page of a large folder is read, and no name is lost or shown twice. */

import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { json } from '../../src/client/codecs/codec.ts'
import { type LevelCursor, type LevelItem, listFolders, listLevel } from '../../src/dashboard/keys/key-level.ts'
import { embeddedStore } from '../../src/node/embedded-store.ts'
import { StandaloneHost } from '../support/standalone-host.ts'

it('lists each key and each folder once, in any number of pages', async () => {
  const name = fc.string({
    unit: fc.constantFrom('a', 'b', '/', '.', '0', 'ü', '\u{10ffff}'),
    minLength: 1,
    maxLength: 6,
  })
  await fc.assert(
    fc.property(fc.uniqueArray(name, { maxLength: 300 }), fc.integer({ min: 1, max: 20 }), async (keys, limit) => {
      const store = embeddedStore(new StandaloneHost(), json, async () => {})
      for (const key of keys) await store.put(key, 1)
      for (const prefix of ['', 'a/']) {
        const found: LevelItem[] = []
        let cursor: LevelCursor
        do {
          const { items, next } = await listLevel(store, prefix, cursor, limit)
          found.push(...items)
          cursor = next
        } while (cursor !== undefined)
        const expected = new Set(
          keys
            .filter((key) => key.startsWith(prefix))
            .map((key) => (key.includes('/', prefix.length) ? key.slice(0, key.indexOf('/', prefix.length) + 1) : key)),
        )
        expect(new Set(found.map((item) => item.name))).toEqual(expected)
        expect(found.length).toBe(expected.size)
        const folders = found.filter(({ isFolder }) => isFolder)
        const searched = await listFolders(store, prefix, undefined, limit)
        expect(searched.folders).toEqual(folders.slice(0, limit))
        if (folders.length !== limit) expect(searched.mayHaveMore).toBe(folders.length > limit)
      }
    }),
    { numRuns: 30 },
  )
})
