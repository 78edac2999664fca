/** Packages such as `async` await an `AsyncFunction`, and pass a callback to any other, so a method must stay one. */

import { describe, expect, it } from 'vitest'
import { type Build, CURRENT, releasesWith } from '../../scripts/proof/release.ts'
import { atEnd } from '../support/cleanup.ts'
import { QUIET } from '../support/nodes.ts'
import { useRelease } from './unpacked-release.ts'

/** The names of the methods of each object that a program gets, and whether they are `async`. */
async function methodsOf({ createNode, connect }: Build): Promise<Map<string, boolean>> {
  const node = await createNode({ ...QUIET, name: 'a' })
  atEnd(() => node.close())
  const client = connect(node.url)
  atEnd(() => client.close())
  await node.setVoters(['a'])
  const lease = await client.acquire('lease')
  const values = { counter: node.counter('k'), map: node.map('k'), set: node.set('k'), ranking: node.ranking('k') }
  const methods = new Map<string, boolean>()
  for (const [owner, object] of Object.entries({ node, client, admin: client.admin, lease, ...values })) {
    for (let level = object; level !== Object.prototype; level = Object.getPrototypeOf(level)) {
      for (const [name, { value }] of Object.entries(Object.getOwnPropertyDescriptors(level))) {
        const isVisible = typeof value === 'function' && !methods.has(`${owner}.${name}`)
        if (isVisible) methods.set(`${owner}.${name}`, value.bind(object)[Symbol.toStringTag] === 'AsyncFunction')
      }
    }
  }
  await lease?.release()
  return methods
}

describe.each(releasesWith('history'))('the async methods of $commit', (release) => {
  const released = useRelease(release)

  it('are still async', async () => {
    const current = await methodsOf(CURRENT)
    const former = [...(await methodsOf(released()))].filter(([, isAsync]) => isAsync).map(([name]) => name)
    expect(former).not.toEqual([])
    expect(former.filter((name) => current.get(name) === false)).toEqual([])
  })
})
