/** Follows the advice of commands literally. `HEARSAY_URL` points to a bystander, which the advice must not change. */

import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { splitLine } from '../../src/cli/terminal/shell-words.ts'
import { serve } from '../../src/cli/verbs/serve.ts'
import { withAddress } from '../../src/diagnosis/advised-commands.ts'
import { startCluster } from '../../src/local/index.ts'
import { newFolder } from '../platform/folders.ts'
import { ends, run, startNode } from './command.ts'
import { flipBit } from './damage.ts'
import { env, node, useNode } from './fresh-node.ts'

useNode()

/** The arguments of the command with this verb in a message, as a shell would read them. */
function advised(verb: string, message: string): readonly string[] {
  const [, command = ''] = new RegExp(`hearsay (${verb}[^\`;\n]*)`).exec(message) ?? []
  return splitLine(command).words
}

it.each([false, true])('forget advises leave for the node that answered; terminal: %s', async (terminal) => {
  const { url } = await startNode({ name: 'b' })
  const { stderr } = await run(['forget', 'b', '--url', url], { env, terminal })
  expect(advised('leave', stderr)).toEqual(['leave', '--url', url])
})

it('doctor advises changing the cluster that it has checked', async () => {
  const other = await startNode({ name: 'b', voters: ['c'] })
  await other.setVoters(['b'])
  const { stdout } = await run(['doctor', '--url', other.url, '--listen', '127.0.0.1:0'], { env })
  expect(advised('voters replace', stdout)).toEqual(['voters', 'replace', 'FORMER', 'NEXT', '--url', other.url])
})

it('doctor says that erasing the history affects all nodes', async () => {
  const recorder = await startNode({ name: 'b', seeds: [node.url], historyPrefixes: ['k'] })
  await recorder.put('k', 1)
  const report = async () => (await run(['doctor', '--listen', '127.0.0.1:0'], { env })).stdout
  await expect.poll(report).toContain('of the whole cluster with: hearsay history --erase\n')
})

it.each([
  [
    'hearsay voters auto && hearsay voters set a',
    "hearsay voters auto --url '[::1]:1' && hearsay voters set a --url '[::1]:1'",
  ],
  ['hearsay voters auto (and more)', "hearsay voters auto --url '[::1]:1' (and more)"],
  ['hearsay clock reset --url b:1; or wait', 'hearsay clock reset --url b:1; or wait'],
])('each command gets one quoted address: %s', (message, expected) => {
  expect(withAddress(message, '[::1]:1')).toBe(expected)
})

it.each(['shop', '-my shop'])('revoke advises a command that revokes "%s" in the same cluster', async (name) => {
  const other = await startNode({ name: 'b' })
  const { stderr } = await run(['revoke', '--url', other.url, '--', `${name}/`], { env })
  await run(advised('revoke', stderr), { env })
  expect(await other.has(`hearsay/revoked/${name}`)).toBe(true)
})

it('drop does not advise deleting a whole object to remove one field', async () => {
  await node.put('cart', { milk: 1, tea: 2 })
  expect(await run(['drop', 'cart', 'milk'], { env })).toEqual(ends(2, '`hearsay put`'))
})

it('the prompt keeps the quotes of a command that needs a shell', async () => {
  const stdin = "elect job -- echo 'a; b'\n"
  expect((await run(['repl'], { env, stdin })).stderr).toContain(stdin)
})

it('doctor quotes the path of a damaged log', async () => {
  const dataDir = join(newFolder(), 'my data')
  const damaged = await startNode({ dataDir })
  for (const key of ['a', 'b', 'c']) await damaged.put(key, 'x'.repeat(500))
  await damaged.close()
  flipBit(join(dataDir, '00000001.log'), 500)
  const { stdout } = await run(['doctor', '--data-dir', dataDir, '--listen', '127.0.0.1:0'], { env })
  expect(advised('log', stdout)).toEqual(['log', 'verify', dataDir])
})

it('serve advises keeping a folder that may have the only copy of a write', () => {
  expect(serve.hints?.ERR_NAME_IN_USE).not.toContain('empty')
  expect(serve.hints?.ERR_LOG_FOREIGN).toContain('do not empty')
})

it.each(['ERR_NAME_IN_USE', 'ERR_LOG_FOREIGN'] as const)(
  'the first command in the hint of %s joins no cluster',
  async (code) => {
    const dataDir = newFolder()
    const original = await startNode({ dataDir })
    await startNode({ name: 'b', seeds: [original.url] })
    await expect.poll(() => original.members().length).toBe(2)
    await original.close()
    const values: Readonly<Record<string, string>> = { FOLDER: dataDir, NEW_FOLDER: newFolder(), NEW_CLUSTER: 'copy' }
    const [, command = ''] = /`hearsay (.*?)`/.exec(serve.hints?.[code] ?? '') ?? []
    const restored = await run(command.split(' ').map((word) => values[word] ?? word))
    expect(restored).toMatchObject({ code: 0, stdout: expect.stringContaining('of cluster copy'), stderr: '' })
  },
)

it('forget warns only on the minority side of a partition', async () => {
  const cluster = await startCluster({ nodes: 3 })
  onTestFinished(() => cluster.close())
  const [majority = '', , minority = ''] = cluster.urls
  await cluster.partition(['n1', 'n2'], ['n3'])
  const { admin } = cluster.connect('n3', { discover: false })
  await expect.poll(async () => (await admin.status()).members.dead).toBe(2)
  expect(await run(['forget', 'n1', '--url', minority])).toEqual(ends(0, 'may itself be cut off'))
  expect(await run(['forget', 'n3', '--force', '--url', majority])).toEqual(ends(0, /^$/))
})

it('does not give a list of addresses to a command that changes one node', () => {
  expect(withAddress('hearsay clock reset', 'a:1,b:1')).toBe('hearsay clock reset --url THIS_NODE')
})
