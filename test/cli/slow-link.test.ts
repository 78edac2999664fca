/** `hearsay status` and `hearsay doctor` show a link that is slower than the writes. */

import { expect, it, onTestFinished, vi } from 'vitest'
import { SlowLinks } from '../../src/core/sync/slow-links.ts'
import { run, startNode } from './command.ts'

const REPORT = { from: 'a', to: 'b', sentBytesPerSecond: 2 ** 20, writtenBytesPerSecond: 3 * 2 ** 20 }
const WORDS =
  /b cannot catch up, because the link from a is too slow: it carries 1(\.0)? MiB\/s, and clients write 3(\.0)? MiB\/s/

/** A real measurement takes 8 s, so the simulator checks that part. */
async function urlOfReportingNode(): Promise<string> {
  const spy = vi.spyOn(SlowLinks.prototype, 'reports', 'get').mockReturnValue([REPORT])
  onTestFinished(() => spy.mockRestore())
  return (await startNode()).url
}

it('status names the member and both rates', async () => {
  const { stdout } = await run(['status', '--url', await urlOfReportingNode()])
  expect(stdout.split('\n').find((line) => line.startsWith('slow link'))).toMatch(WORDS)
})

it('doctor fails and says what to do', async () => {
  const { code, stdout } = await run(['doctor', '--url', await urlOfReportingNode(), '--listen', '127.0.0.1:0'])
  expect(stdout).toMatch(WORDS)
  expect(stdout).toContain('give b a faster link')
  expect(code).toBe(1)
})
