/** A tab in a browser that blocks cookies. `test/scenarios/browser.slow.test.ts` runs tabs in a real browser. */

import { afterEach, expect, it, vi } from 'vitest'

// The types of that folder need those of a browser.
const { joinBrowserTabs } = await import('../../src/offline/browser/browser-tabs.ts' as string)

afterEach(() => void vi.unstubAllGlobals())

it('becomes the keeper if the browser refuses channels and locks', async () => {
  function refuse(): never {
    throw new DOMException('The operation is insecure.', 'SecurityError')
  }
  vi.stubGlobal('BroadcastChannel', refuse)
  vi.stubGlobal('navigator', { locks: { request: refuse } })
  const kept = vi.fn()
  const tabs = joinBrowserTabs('notes', { kept, heard: () => {}, isUsable: () => true })
  await expect.poll(() => kept).toHaveBeenCalledWith(true)
  tabs.post({ kind: 'saved' })
  tabs.close()
})
