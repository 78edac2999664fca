/** Each call of a local cluster has taken effect when it resolves, so these tests never poll for one. */

import { once } from 'node:events'
import { existsSync, readFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { expect, it, vi } from 'vitest'
import { carryOut } from '../../src/cli/local/actions.ts'
import { checkClusterOptions } from '../../src/local/cluster-options.ts'
import type { LocalCluster } from '../../src/local/index.ts'
import { openGroup } from '../../src/local/open-group.ts'
import { run } from '../cli/command.ts'
import { atEnd, scratchFolder } from '../support/cleanup.ts'
import { DocPage, ROOT } from '../support/doc-page.ts'
import { eventually, listen, startProcesses } from '../support/nodes.ts'
import { isAlive, PROGRAM, spawnHearsay, spawnProgram } from '../support/programs.ts'
import { itNeeds } from '../support/system.ts'
import { warningsOf } from '../support/warnings.ts'

const at = (cluster: LocalCluster, name: string) => cluster.connect(name, { discover: false, timeout: 60_000 })
const linksOf = (cluster: LocalCluster) =>
  Promise.all(cluster.nodes.map(async (name) => (await at(cluster, name).admin.status()).links))
const pidOf = (dir: string, name: string): number => JSON.parse(readFileSync(join(dir, name, 'LOCK'), 'utf8')).pid

it('is ready for locks and acknowledgements, and has a quorum through successive crashes', async () => {
  const cluster = await startProcesses()
  const kv = at(cluster, 'n3')
  expect(await kv.put('a', 1, { ack: 'all' })).toMatchObject({ acks: 3 })
  expect((await kv.acquire('job')).isHeld).toBe(true)
  await cluster.crash('n1')
  await cluster.start('n1')
  await cluster.crash('n2')
  await kv.put('a', 2, { agree: true })
})

it('adds partitions up, keeps them across restarts and pauses, and names the nodes that differ', async () => {
  const cluster = await startProcesses()
  const kv = cluster.connect('n3')
  await kv.has('mode')
  await cluster.partition(['n1', 'n2'], ['n3'])
  await expect(kv.put('x', 1, { agree: true, timeout: 4_000 })).rejects.toMatchObject({ retryable: true })
  await kv.put('mode', 'night')
  const undo = await cluster.partition(['n2', 'n3'])
  expect(await linksOf(cluster)).toEqual([0, 0, 0])
  await undo()
  expect(await linksOf(cluster)).toEqual([1, 1, 0])
  await Promise.all(cluster.nodes.map((name) => cluster.crash(name)))
  await expect(cluster.converged()).rejects.toThrow('no node is running')
  await Promise.all(cluster.nodes.map((name) => cluster.start(name)))
  await expect(cluster.converged({ timeout: 100 })).rejects.toThrow('differs between n1,n2 | n3; a partition')
  await cluster.pause('n3')
  await expect(at(cluster, 'n3').get('mode', { timeout: 200 })).rejects.toMatchObject({ retryable: true })
  await cluster.heal()
  await cluster.converged()
  await cluster.resume('n3')
  expect(await linksOf(cluster)).toEqual([2, 2, 2])
  await cluster.converged()
  expect(await at(cluster, 'n1').get('mode')).toBe('night')
})

it('passes options on, and ignores variables and fake timers', async () => {
  const secret = (await run(['secret'])).stdout.trim()
  vi.stubEnv('HEARSAY_CLUSTER', 'production')
  // Like dotenv, this module sets variables again in each node.
  const preload = "Object.assign(process.env, { HEARSAY_CLUSTER: 'production', HEARSAY_SECRET: 'none' })"
  vi.stubEnv('NODE_OPTIONS', `--import data:text/javascript,${encodeURIComponent(preload)}`)
  vi.useFakeTimers()
  atEnd(() => vi.useRealTimers().unstubAllEnvs())
  const cluster = await startProcesses({ nodes: 2, secret, resp: true, perNode: { n2: { zone: 'west' } } })
  const kv = at(cluster, 'n2')
  expect(await kv.admin.status()).toMatchObject({ cluster: 'hearsay', access: 'secret', zone: 'west' })
  expect(cluster.log('n2')).toContain(new URL(String(cluster.redisUrls[1])).port)
  const reader = cluster.connect('n1', { token: await kv.token({ name: 'reader', read: [''] }) })
  await expect(reader.put('a', 1)).rejects.toMatchObject({ code: 'ERR_NOT_ALLOWED' })
  await cluster.close()
  expect(kv.status).toBe('closed')
  expect(existsSync(cluster.dir)).toBe(false)
  await expect(cluster.start('n1')).rejects.toMatchObject({ code: 'ERR_CLOSED' })
})

it('keeps a given folder for the next start, and for one cluster at a time', async () => {
  const dir = scratchFolder()
  const first = await startProcesses({ dir, nodes: 2 })
  await first.connect().put('a', 1, { agree: true })
  await expect(startProcesses({ dir })).rejects.toMatchObject({ code: 'ERR_FOLDER_IN_USE' })
  await first.pause('n2')
  await first.stop('n2')
  expect(first.log('n2')).toContain('The node has stopped')
  await first.close()
  await expect(startProcesses({ dir, nodes: 1 })).rejects.toThrow('also has n2')
  const second = await startProcesses({ dir, nodes: 2 })
  expect(await second.connect('n2').get('a', { agree: true })).toBe(1)
})

it('gives the reason of a node that cannot start, or that has ended by itself', async () => {
  const resp = await listen(createServer((socket) => socket.destroy()))
  const failure = { code: 'ERR_ADDRESS_IN_USE', message: expect.stringMatching(`^n1 did not start.*${resp}`) }
  await expect(startProcesses({ nodes: 1, resp })).rejects.toMatchObject(failure)
  const cluster = await startProcesses({ nodes: 2 })
  process.kill(pidOf(cluster.dir, 'n2'), 'SIGKILL')
  await expect(cluster.converged()).rejects.toThrow('n2 ended unexpectedly')
})

itNeeds('promptDeletion')(
  'leaves no process and no folder when its owner is killed, even with a paused node',
  async () => {
    const script = `const cluster = await (await import('hearsay/local')).startCluster({ nodes: 2 })
    await cluster.pause('n2')
    console.log(cluster.dir)`
    const owner = spawnProgram(process.execPath, ['--input-type=module', '-e', script], { cwd: ROOT })
    const [, dir = ''] = await owner.until(/(.+)\n/)
    const pids = [pidOf(dir, 'n1'), pidOf(dir, 'n2')]
    await owner.kill()
    await eventually(() => !pids.some(isAlive))
    expect(existsSync(dir)).toBe(false)
  },
)

itNeeds('shell')('hearsay local runs the script of the guide, and passes on its output and exit code', async () => {
  const [story] = new DocPage('docs/testing.md').blocks('sh')
  const script = `hearsay() { "${process.execPath}" "${PROGRAM}" "$@"; }\n${story}\nexit 7`
  const program = spawnHearsay(['local', 'run', '--', 'sh', '-c', script], { HEARSAY_CLUSTER: 'production' })
  expect(await program.ended, program.stderr.text).toMatchObject({ code: 7 })
  expect(program.stdout.text).toBe('"night"\n')
})

itNeeds('shell')('hearsay local passes on a signal, and then stops its nodes', async () => {
  const dir = scratchFolder()
  const script = 'trap "exit 9" TERM; echo waiting; while :; do sleep 1; done'
  const program = spawnHearsay(['local', 'run', '--nodes', '1', '--dir', dir, '--', 'sh', '-c', script])
  await program.until(/waiting/)
  const pid = pidOf(dir, 'n1')
  program.child.kill('SIGTERM')
  expect(await once(program.child, 'exit')).toEqual([9, null])
  expect(isAlive(pid)).toBe(false)
})

it('hearsay local separates sides only at bars if there are any, as the demo does', async () => {
  const { group, close } = await openGroup(checkClusterOptions({}))
  atEnd(close)
  expect(await carryOut({ name: 'partition', words: ['n1', 'n2', '|', 'n3'] }, group)).toContain('n1,n2 | n3')
})

it('warns about calls that give another fault than the intended one', async () => {
  const cluster = await startProcesses()
  const warnings = await warningsOf(async () => {
    await cluster.partition(['n3'])
    await Reflect.apply(cluster.pause, cluster, ['n1', 100])
    await cluster.start('n1')
    await cluster.crash('n1')
    await cluster.resume('n1')
  })
  expect(warnings).toEqual([
    expect.stringContaining('also separates n1 and n2 from each other'),
    expect.stringContaining('pause takes only the name of one node'),
    expect.stringContaining('n1 is paused, so start has no effect'),
    expect.stringContaining('n1 is down, so resume has no effect'),
  ])
})

it('starts a node that has only just left', async () => {
  const cluster = await startProcesses({ nodes: 2 })
  await at(cluster, 'n2').admin.leave()
  await cluster.start('n2')
  expect(await linksOf(cluster)).toEqual([1, 1])
})
