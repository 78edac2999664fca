/** A timeout that the user has set includes the whole dial. Only the default one depends on its progress. */

import { expect, it, onTestFinished, vi } from 'vitest'
import { ReconnectingLink } from '../../../src/client/connection/reconnecting-link.ts'
import { run, startNode } from '../command.ts'

it.each<[string[], Record<string, string>, boolean]>([
  [[], {}, true],
  [['--timeout', '10s'], {}, false],
  [[], { HEARSAY_TIMEOUT: '10s' }, false],
])('with %o and %o, a command follows the progress of its dial: %s', async (flags, env, isFollowed) => {
  const progress = vi.spyOn(ReconnectingLink.prototype, 'dialProgressMs', 'get')
  onTestFinished(() => progress.mockRestore())
  const { code } = await run(['members', '--url', (await startNode()).url, ...flags], { env })
  expect(code).toBe(0)
  expect(progress.mock.calls.length > 0).toBe(isFollowed)
})

it('does not follow the progress of the dials for optional requests', async () => {
  const { url } = await startNode()
  await startNode({ name: 'other', seeds: [url] })
  const progress = vi.spyOn(ReconnectingLink.prototype, 'dialProgressMs', 'get')
  onTestFinished(() => progress.mockRestore())
  const { code } = await run(['conflicts', '--url', url])
  expect(code).toBe(0)
  expect(new Set(progress.mock.contexts).size).toBe(1)
})
