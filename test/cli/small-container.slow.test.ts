/** In a small container, `serve` starts itself again with a setting for `malloc`, unless it would lose something by that. */

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, openSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { imitatedContainer } from '../../scripts/support/container-heap.ts'
import { connect } from '../../src/client/index.ts'
import { commandPath } from '../../src/local/spawn-node.ts'
import { scratchFolder } from '../support/cleanup.ts'

const MIB = 2 ** 20
const SECRET = 'a-secret-that-is-long-enough-for-a-node'

interface Options {
  mib?: number
  env?: object
  nodeFlags?: string[]
  flags?: string[]
  stdio?: (number | 'ipc')[]
}

async function serve({ mib = 384, env = {}, nodeFlags = [], flags = [], stdio = [] }: Options = {}) {
  const args = [...nodeFlags, commandPath(), 'serve', '--in-memory', '--listen', '127.0.0.1:0', '--json', ...flags]
  const child = spawn(process.execPath, args, {
    env: { NODE_OPTIONS: imitatedContainer(mib * MIB), ...env },
    stdio: ['ignore', 'pipe', 'pipe', ...stdio],
  })
  onTestFinished(() => void child.kill('SIGKILL'))
  const stderr = child.stderr!.toArray().then((chunks) => chunks.join(''))
  const failure = once(child, 'exit').then(async () => [JSON.stringify({ failure: await stderr })])
  const [line] = await Promise.race([once(child.stdout!, 'data'), failure])
  const started = JSON.parse(line)
  expect(started.failure).toBeUndefined()
  const threshold = /MALLOC_MMAP_THRESHOLD_=(\d+)/.exec(readFileSync(`/proc/${child.pid}/environ`, 'utf8'))?.[1]
  return { child, started, stderr, threshold }
}

describe.runIf(process.platform === 'linux')('hearsay serve', () => {
  it('sets the threshold in a small container, and keeps its process id, its flags and its streams', async () => {
    const { child, started, stderr, threshold } = await serve({ nodeFlags: ['--no-addons'], flags: ['--name', 'x'] })
    expect([threshold, started.name]).toEqual(['8192', 'x'])
    expect(readFileSync(`/proc/${child.pid}/cmdline`, 'utf8')).toContain('--no-addons')
    child.kill('SIGTERM')
    expect(await once(child, 'exit')).toEqual([0, null])
    expect(await stderr).not.toMatch(/execve|RESTARTED/)
  })

  it.each<[string, Options, string | undefined]>([
    ['in a container of 1 GiB', { mib: 1_024 }, undefined],
    ['if the user has set it', { env: { MALLOC_MMAP_THRESHOLD_: '99999' } }, '99999'],
    ['if it was removed at the restart', { env: { RESTARTED_BY_HEARSAY: '1' } }, undefined],
    ['if its parent has a channel to it', { stdio: ['ipc'] }, undefined],
    ['under the permission model', { nodeFlags: ['--permission', '--allow-fs-read=*', '--allow-net'] }, undefined],
  ])('leaves the threshold alone %s', async (_, options, expected) => {
    expect((await serve(options)).threshold).toBe(expected)
  })

  it('still reads a secret from an inherited descriptor', async () => {
    const path = join(scratchFolder(), 'secret')
    writeFileSync(path, SECRET, { mode: 0o600 })
    const descriptor = openSync(path, 'r')
    onTestFinished(() => closeSync(descriptor))
    const { started } = await serve({ flags: ['--secret-file', '/dev/fd/3'], stdio: [descriptor] })
    await using client = connect(started.url, { secret: SECRET })
    await client.put('k', 1)
    expect(await client.get('k')).toBe(1)
  })
})
