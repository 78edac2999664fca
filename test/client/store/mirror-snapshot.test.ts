/** A plain mirror meets the contract of React's `useSyncExternalStore`. */

import { describe, expect, it } from 'vitest'
import { startNode } from '../../support/nodes.ts'

it('reports the age of a mirror through a proxy, as in the reactive state of Vue', async () => {
  const node = await startNode()
  const mirror = await node.mirror('flags/').ready
  expect(new Proxy(mirror, {}).ageMs).toBe(0)
})

describe('the snapshot of a mirror', () => {
  it('stays the same object until a value changes, and is never modified', async () => {
    const node = await startNode()
    const { snapshot } = await node.mirror('flags/').ready
    const first = snapshot()
    await node.put('other', 1)
    expect(snapshot()).toBe(first)
    await node.put('flags/beta', true)
    expect(snapshot()).toEqual(new Map([['flags/beta', true]]))
    expect(first.size).toBe(0)
  })

  it('shows a change to a listener that was added without the mirror as `this`', async () => {
    const node = await startNode()
    await node.put('flags/beta', true)
    const { subscribe, snapshot } = await node.mirror('flags/').ready
    expect(snapshot().size).toBe(1)
    const heard = new Promise((resolve) => subscribe(() => resolve(snapshot())))
    await node.delete('flags/beta')
    expect(await heard).toEqual(new Map())
  })
})
