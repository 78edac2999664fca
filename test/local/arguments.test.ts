/** Wrong options of a local cluster are refused before any process starts, and no action reaches a foreign cluster. */

import { expect, it } from 'vitest'
import { startCluster } from '../../src/local/index.ts'
import { reservePort } from '../../src/local/port-reservation.ts'
import { takeName } from '../../src/platform/machine-name.ts'
import { run } from '../cli/command.ts'
import { atEnd } from '../support/cleanup.ts'
import { startClient, startNode } from '../support/nodes.ts'

it.each([
  [3, 'takes an object'],
  [{ nodes: '3' }, 'nodes must be a whole number from 1 to 32, not "3"'],
  [{ node: 5 }, 'there is no option node'],
  [{ dir: '' }, 'dir must be'],
  [{ dataDir: 'data' }, 'use dir'],
  [{ seeds: ['127.0.0.1:1'] }, 'no option seeds'],
  [{ secret: '' }, 'secret'],
  [{ resp: '127.0.0.1:6379' }, 'cannot share a Redis port'],
  [{ perNode: { n4: {} } }, 'perNode names n4'],
  [{ perNode: { n1: { fsync: 'maybe' } } }, 'fsync must be one of'],
  [{ voters: ['a'] }, 'voters names a'],
  [{ evictPrefixes: ['a,b/'] }, 'cannot contain a comma'],
  [{ dialOnly: true }, 'needs a node without it'],
])('startCluster refuses %j', async (options, why) => {
  await expect(startCluster(options as never)).rejects.toThrow(why)
})

it.each([
  ['partion n1 n2', 'no such action: "partion"'],
  ['run', 'run needs a command'],
  ['run --timeout 5s -- true', '--timeout has no effect on local run'],
  ['heal --nodes 2', '--nodes has no effect on local heal'],
  ['heal --url=', '--url is empty'],
])('hearsay local refuses %s', async (line, why) => {
  expect(await run(['local', ...line.split(' ')])).toMatchObject({ code: 2, stderr: expect.stringContaining(why) })
})

it('hearsay local refuses a node that it has not started, even one that allows faults', async () => {
  const { url } = await startNode({ name: 'n1', faults: true })
  const ended = await run(['local', 'crash', 'n1'], { env: { HEARSAY_URL: url } })
  expect(ended).toMatchObject({ code: 3, stderr: expect.stringContaining(`no local cluster runs at ${url}`) })
})

it.each(['A,B', 'A, B,', 'A B'])('connect takes the list %j, as HEARSAY_URL does', async (list) => {
  const [stopped, running] = [await startNode(), await startNode({ name: 'b' })]
  await stopped.close()
  const urls = list.replace('A', stopped.url).replace('B', running.url)
  expect(await startClient(urls).admin.status()).toMatchObject({ name: 'b' })
})

it('a port stays reserved while nothing listens there', async () => {
  const { port, release } = await reservePort()
  atEnd(release)
  expect(await takeName(`port/${port}`)).toBeUndefined()
})
