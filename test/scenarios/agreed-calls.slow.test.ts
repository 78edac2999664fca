/** Agreed calls work among three real nodes, and through the command. */

import { expect, it } from 'vitest'
import { ends, run } from '../cli/command.ts'
import { startClient, startCluster, startNode, startVoter } from '../support/nodes.ts'
import { PATIENCE_MS } from '../support/patience.ts'
import { addOne, agree, ask, codeOf } from './agreed-calls-setup.ts'

it('decides once among three nodes, and explains the failure on the minority side of a partition', async () => {
  const nodes = await startCluster('abc', { faults: true })
  const [a, b, c] = nodes
  const kv = startClient<number>(c.url, { discover: false })
  const stores = [a.sub<number>(''), b.sub<number>(''), kv]
  const counts = await Promise.all([...stores, ...stores].map((store) => store.update('count', addOne)))
  expect(counts.sort()).toEqual([1, 2, 3, 4, 5, 6])
  const putAll = async (headers: object): Promise<number[]> => {
    const answers = await Promise.all(nodes.map(({ url }) => ask(url, 'PUT', 'name?agree', headers, '1')))
    return answers.map(({ status }) => status).sort()
  }
  expect(await putAll({ 'if-none-match': '*' })).toEqual([201, 412, 412])
  expect(await putAll({ 'if-match': '*' })).toEqual([204, 204, 204])
  const etag = (await ask(b.url, 'GET', 'name?agree')).headers.get('etag')
  expect(await putAll({ 'if-match': etag })).toEqual([204, 412, 412])

  await kv.admin.fault(['a', 'b'])
  const stop = new AbortController()
  const patient = { signal: stop.signal, timeout: PATIENCE_MS }
  const waiting = [kv.get('count', { ...agree, ...patient }), kv.put('k', 1, { ...agree, ...patient })].map(codeOf)
  waiting.push(...[1, 2, 3].map(() => codeOf(kv.update('other', addOne, patient))))
  await kv.put('plain', await a.update('count', (count) => Number(count) + 1).then(Number))
  expect(await kv.get('plain')).toBe(7)
  expect(kv.pending).toBe(3)
  stop.abort()
  await Promise.all(waiting)
  const soon = { ...agree, timeout: 1_200 }
  const refusals = async (): Promise<object> => {
    const calls = [kv.get('count', soon), kv.put('k', 1, soon), c.has('count', soon), c.delete('k', soon)]
    const updates = [1, 2, 3].map(() => kv.update('count', addOne, { timeout: 1_200 }))
    const command = run(['get', 'count', '--agree', '--timeout', '1200', '--url', c.url])
    return { codes: new Set(await Promise.all([...calls, ...updates].map(codeOf))), command: await command }
  }
  // On a busy machine a call may give up before the node has told it the reason, so the calls are repeated.
  await expect.poll(refusals).toEqual({ codes: new Set(['ERR_NO_MAJORITY']), command: ends(4, 'ERR_NO_MAJORITY') })
  expect(kv.node).toBe('c')
  await kv.admin.fault([])
  expect(await kv.get('count', agree)).toBe(7)
})

it('accepts --agree in put, get and del, and distinguishes missing voters from a missing key', async () => {
  const env = { HEARSAY_URL: (await startVoter()).url }
  const hearsay = (line: string) => run([...line.split(' '), '--agree'], { env })
  expect(await hearsay('put k 1 --if-version none')).toMatchObject({ code: 0 })
  expect(await hearsay('del k --if-version none')).toEqual(ends(1, 'ERR_VERSION_CHANGED'))
  expect(await hearsay('get k')).toMatchObject({ code: 0, stdout: '1\n' })
  expect(await hearsay('del k l')).toEqual(ends(2, 'ERR_USAGE'))
  expect(await hearsay('del k')).toMatchObject({ code: 0 })
  const waiting = await startNode({ voters: ['absent'] })
  await expect.poll(() => hearsay(`get k --timeout 600 --url ${waiting.url}`)).toEqual(ends(4, 'ERR_NO_MAJORITY'))
})
