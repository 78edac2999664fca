/** When two living nodes have the same name, one of them stops. If one was there before, the newcomer stops. */

import { describe, expect, it } from 'vitest'
import { DiskStage, type Started } from './disk-stage.ts'

/** The error that ended a node, before or after it began to serve. */
const endOf = ({ fatal, started }: Started): string | undefined => fatal[0]?.code ?? started[0]

/**
 * The address of the second node: another host, or the same host name, so that the two nodes cannot dial each other.
 */
const ADDRESSES = ['elsewhere', 'c']

describe('a node that serves', () => {
  it('keeps running however often a second node with its name starts', async () => {
    for (const address of ADDRESSES) {
      const stage = new DiskStage()
      const [, , c] = [stage.host('a', undefined), stage.host('b', undefined, ['a']), stage.host('c', undefined, ['a'])]
      await stage.time.advance(15_000)
      for (let start = 0; start < 2; start++) {
        const duplicate = stage.host('c', undefined, ['a', 'b'], { address })
        await stage.time.advance(10_000)
        expect(endOf(c)).toBeUndefined()
        expect(endOf(duplicate)).toBe('ERR_NAME_IN_USE')
      }
    }
  })
})

describe('of two nodes with one name that start together,', () => {
  it('one stops, and the other is alive and linked to all members', async () => {
    for (const address of ADDRESSES) {
      for (let variant = 0; variant < 2; variant++) {
        const stage = new DiskStage()
        // Each disk draws random numbers, so this changes the random choices of the run.
        for (let i = 0; i < variant; i++) stage.disk()
        const a = stage.host('a', undefined)
        stage.host('b', undefined, ['a'])
        const both = [stage.host('c', undefined, ['a']), stage.host('c', undefined, ['b'], { address })]
        await stage.time.advance(30_000)
        expect(both.map(endOf).sort()).toEqual(['ERR_NAME_IN_USE', undefined])
        expect(a.host.members().find(({ name }) => name === 'c')).toMatchObject({ status: 'alive', linked: true })
        expect(stage.net.dialled.length).toBeLessThan(40)
      }
    }
  })
})
