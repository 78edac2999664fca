/**
 * `hearsay elect` runs a command on one machine at a time, and `hearsay voters` configures the nodes that grant its
 * lease.
 */

import { existsSync, readFileSync, unlinkSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import type { HearsayNode } from '../../src/node/create-node.ts'
import { describeTogether, scratchFolder } from '../support/cleanup.ts'
import { eventually, startCluster, startNode, startVoter } from '../support/nodes.ts'
import { PROGRAM, spawnHearsay, spawnOnTerminal } from '../support/programs.ts'
import { IS_WINDOWS, itNeeds } from '../support/system.ts'
import { ends, type Running, run, start } from './command.ts'

/** A command that runs a script on every system. The modules of Node.js are global there. */
const script = (text: string, ...words: string[]): string[] => [process.execPath, '-e', text, ...words]

/** A command that adds its token to a file and then waits for the end. */
function electAt({ url }: HearsayNode<unknown>, file: string, ...flags: string[]): Running {
  const job = "fs.appendFileSync(process.argv[1], process.env.HEARSAY_FENCE + '\\n'); setTimeout(() => {}, 60_000)"
  return start(['elect', 'job', ...flags, '--url', url, '--', ...script(job, file)])
}

it('exits with the code of the command or reports that it cannot run, and releases the lease', async () => {
  const { url } = await startVoter()
  for (const words of [['add', 'n4'], ['--again']])
    expect(await run(['voters', ...words, '--url', url])).toMatchObject({ code: 2 })
  expect(await run(['elect', 'job', '--url', url, '--', ...script('process.exit(7)')])).toMatchObject({
    code: 7,
    stderr: '',
  })
  for (const [command, fault] of [
    ['no-such-command', 'cannot run no-such-command'],
    IS_WINDOWS ? [import.meta.filename, 'cannot run'] : ['/', 'the file is not executable'],
    ['no-such-command', 'cannot run no-such-command'],
  ] as const) {
    const elected = run(['elect', 'job', '--lease', '60s', '--timeout', '45s', '--url', url, '--', command])
    expect(await elected).toEqual(ends(2, fault))
  }
})

it('fails after --timeout, and refuses a lease whose state belongs to another program', async () => {
  const node = await startVoter()
  const lease = await node.acquire('job', { leaseMs: 60_000 })
  const line = (...flags: string[]) => run(['elect', 'job', ...flags, '--url', node.url, '--', ...script('0')])
  const held = { code: 4, stderr: expect.stringContaining('ERR_LEASE_HELD: a holds job') }
  // A command that gives up before the voter has answered cannot know of the holder, so it is repeated.
  await expect.poll(() => Promise.all([line('--timeout', '1s'), line('--once-in', '1s')])).toMatchObject([held, held])
  await lease.save('mine')
  await lease.release()
  expect(await line('--once-in', '1h')).toEqual(ends(5, 'use another name'))
  expect(await line()).toMatchObject({ code: 0 })
})

/** Stops the node during a cron job, lets the job succeed, and then starts a node at the same address. */
async function cronJobAcrossRestart(nextDataDir: 'data' | 'empty') {
  const folder = scratchFolder()
  const node = await startVoter({ dataDir: join(folder, 'data') })
  const file = join(folder, 'running')
  const job = `fs.writeFileSync(process.argv[1], '')
    setInterval(() => fs.existsSync(process.argv[1]) || process.exit(), 20)`
  const line = ['elect', 'job', '--once-in', '1h', '--lease', '60s', '--url', node.url, '--']
  const ended = run([...line, ...script(job, file)])
  await expect.poll(() => existsSync(file)).toBe(true)
  await node.close()
  unlinkSync(file)
  await new Promise((resolve) => setTimeout(resolve, 3_000))
  await startNode({ dataDir: join(folder, nextDataDir), listen: new URL(node.url).host })
  return { ended: await ended, line }
}

describeTogether('a cron job whose node restarts', () => {
  it('counts as done', async () => {
    const { ended, line } = await cronJobAcrossRestart('data')
    expect(ended).toMatchObject({ code: 0, stderr: '' })
    expect(await run([...line, ...script('process.exit(7)')])).toMatchObject({ code: 0 })
  })

  it('may run again if the node has lost its data, and elect warns of that', async () => {
    const { ended } = await cronJobAcrossRestart('empty')
    expect(ended.stderr).toContain('another machine may run job again')
  })
})

it('runs the command with --timeout 0 only if the lease is free', async () => {
  const node = await startVoter()
  const line = () => run(['elect', 'job', '--timeout', '0', '--url', node.url, '--', ...script('process.exit(7)')])
  await expect.poll(async () => (await line()).code).toBe(7)
  await node.acquire('job', { leaseMs: 60_000 })
  await expect.poll(line).toEqual(ends(4, 'ERR_LEASE_HELD'))
})

it('does not run a cron job whose run the voters have no room to record', async () => {
  const node = await startVoter()
  const fill = (name: string) => node.lead(name, (lease) => lease.save('x'.repeat(4_090)), { leaseMs: 60_000 })
  for (let batch = 0; batch < 11; batch++)
    await Promise.allSettled(Array.from({ length: 200 }, (_, at) => fill(`full/${batch}/${at}`)))
  const file = join(scratchFolder(), 'ran')
  const job = script("fs.writeFileSync(process.argv[1], '')", file)
  const { code } = await run(['elect', 'job', '--once-in', '12h', '--url', node.url, '--', ...job])
  expect(existsSync(file)).toBe(false)
  expect(code).not.toBe(0)
})

// This test sets the clock of the process, so it runs alone.
it('runs a cron job on one machine, and on the next one if it fails', async () => {
  const { url } = await startVoter()
  const folder = scratchFolder()
  const runs = (): readonly string[] => readFileSync(join(folder, 'runs'), 'utf8').trim().split('\n')
  const job = `process.chdir(process.argv[1])
    process.exitCode = fs.existsSync('runs') ? 0 : 7
    fs.appendFileSync('runs', 'run\\n')`
  const line = (...flags: string[]) => run(['elect', 'job', ...flags, '--url', url, '--', ...script(job, folder)])
  const night = await Promise.all([1, 2, 3].map(() => line('--once-in', '12h')))
  expect(night.map(({ code }) => code).sort()).toEqual([0, 0, 7])
  expect(night.map(({ stderr }) => stderr)).toEqual(['', '', ''])
  expect(runs()).toHaveLength(2)
  const hour = 3_600_000
  const clock = vi.spyOn(Date, 'now')
  onTestFinished(() => clock.mockRestore())
  const startedAt = async (aheadMs: number): Promise<number> => {
    const now = Date.now()
    clock.mockImplementationOnce(() => now + aheadMs)
    expect(await line('--once-in', '12h')).toMatchObject({ code: 0 })
    return runs().length
  }
  expect(await startedAt(-hour)).toBe(2)
  expect(await startedAt(hour)).toBe(2)
  expect(await startedAt(24 * hour)).toBe(3)
})

describeTogether('elect', () => {
  it('runs the command on one machine at a time, with a greater token for the next', async () => {
    const node = await startNode()
    const folder = scratchFolder()
    const [first, second] = [join(folder, 'first'), join(folder, 'second')]
    expect(await run(['voters', '--url', node.url])).toEqual(ends(1, 'no voters'))
    expect((await run(['voters', 'set', 'a', '--url', node.url])).stdout).toBe('a  alive\n')
    const leader = electAt(node, first)
    const tokenIn = (file: string): number => (existsSync(file) ? Number(readFileSync(file, 'utf8')) : 0)
    await eventually(() => tokenIn(first) > 0)
    const next = electAt(node, second)
    await new Promise((resolve) => setTimeout(resolve, 300))
    expect(existsSync(second)).toBe(false)
    leader.stop('SIGTERM')
    expect(await leader.ended).toEqual({ code: 143, stdout: '', stderr: '' })
    await eventually(() => tokenIn(second) > tokenIn(first))
    const waiting = electAt(node, join(folder, 'third'))
    await new Promise((resolve) => setTimeout(resolve, 100))
    waiting.stop('SIGINT')
    expect(await waiting.ended).toEqual({ code: 130, stdout: '', stderr: '' })
    next.stop('SIGTERM')
    await next.ended
  })

  it('runs the command again when the lease was lost, but not after a signal', async () => {
    const folder = scratchFolder()
    const [dataDir, file] = [join(folder, 'data'), join(folder, 'tokens')]
    const node = await startVoter({ dataDir })
    const elected = electAt(node, file, '--lease', '2s')
    const tokens = (): string[] => (existsSync(file) ? readFileSync(file, 'utf8').trim().split('\n') : [])
    await eventually(() => tokens().length === 1)
    await node.close()
    await new Promise((resolve) => setTimeout(resolve, 2_000))
    await startNode({ dataDir, listen: new URL(node.url).host })
    await eventually(() => tokens().length === 2)
    expect(Number(tokens()[1])).toBeGreaterThan(Number(tokens()[0]))
    elected.stop('SIGTERM')
    expect(await elected.ended).toEqual(ends(143, 'cannot be renewed'))
  })

  it('omits the promises of a voter from a backup, and continues above all previous fencing tokens', async () => {
    const folder = scratchFolder()
    const [dataDir, backup, restored] = [join(folder, 'data'), join(folder, 'backup'), join(folder, 'restored')]
    const node = await startVoter({ dataDir })
    const { token } = await node.acquire('job')
    expect(await run(['backup', node.url, backup])).toMatchObject({ code: 0 })
    await node.close()
    expect(await run(['restore', backup, restored])).toMatchObject({ code: 0 })
    const again = await startNode({ dataDir: restored })
    expect(await run(['elect', 'job', '--url', again.url, '--timeout', '2500', '--', 'true'])).toEqual(
      ends(1, /waiting for the lease job: no voters are set.*\n.*ERR_NO_VOTERS/),
    )
    const doctor = ['doctor', '--url', again.url, '--listen', '127.0.0.1:0']
    expect((await run(doctor)).stdout).toMatch(/warn +voters +no voters are set.* for another \d+ s.*\n +see /)
    await again.setVoters(['a'])
    expect((await again.acquire('job')).token).toBeGreaterThan(token)
    expect((await run(doctor)).stdout).toMatch(/ok +voters/)
  })

  itNeeds('signals', 'shell')('holds the lease until all processes of the command have ended', async () => {
    const node = await startVoter()
    const file = join(scratchFolder(), 'steps')
    const steps = (): string => (existsSync(file) ? readFileSync(file, 'utf8') : '')
    const slow = `trap 'sleep 0.5; echo end >> ${file}; exit' TERM; echo begin >> ${file}; while :; do sleep 0.05; done`
    const first = start(['elect', 'job', '--url', node.url, '--', 'sh', '-c', `sh -c "${slow}"; true`])
    await eventually(() => steps() === 'begin\n')
    first.stop('SIGTERM')
    const lease = await node.acquire('job')
    expect(steps()).toBe('begin\nend\n')
    await lease.release()
    await first.ended
  })

  itNeeds('signals', 'shell')(
    'terminates by the signal it received; a second signal kills the command and releases the lease',
    async () => {
      const node = await startVoter()
      const stubborn = "trap 'echo told' TERM; echo began; while :; do sleep 0.05; done"
      const elected = spawnHearsay(['elect', 'job', '--lease', '60s', '--url', node.url, '--', 'sh', '-c', stubborn])
      await elected.until(/began/)
      elected.child.kill('SIGTERM')
      await elected.until(/told/)
      elected.child.kill('SIGTERM')
      await expect(node.acquire('job', { timeout: 45_000 })).resolves.toMatchObject({ isHeld: true })
      expect(await elected.ended).toEqual({ code: null, signal: 'SIGTERM' })
    },
  )

  itNeeds('terminal')('lets the command ask for a password on the terminal, and passes on Ctrl-C', async () => {
    const node = await startVoter()
    const job = `'printf password:; read -r word </dev/tty; echo got $word; exec sleep 60'`
    const elected = (command: string) =>
      spawnOnTerminal(`"${process.execPath}" "${PROGRAM}" elect job -- ${command}; echo "ended with $?"`, {
        HEARSAY_URL: node.url,
      })
    const terminal = elected(`sh -c ${job}`)
    await terminal.until(/password:/)
    terminal.write('secret\n')
    await terminal.until(/got secret/)
    terminal.write('\u0003')
    await terminal.until(/ended with 130/)
    await elected('no-such-command').until(/cannot run no-such-command[\s\S]*ended with 2/)
  })

  it('shows in the status that too few voters are left', async () => {
    const [node, ...others] = await startCluster('abc', { voters: ['a', 'b', 'c'] })
    await node.setVoters(['a', 'b', 'c'])
    const status = async (...flags: string[]): Promise<string> =>
      (await run(['status', '--url', node.url, ...flags])).stdout
    expect(await status()).not.toContain('voters')
    expect(await status()).toMatch(/^quorum +a, b and c available; tolerates 1 more failure$/m)
    expect(await status('--verbose')).toMatch(/^voters +a, b and c can decide on leases and agreed calls$/m)
    for (const other of others) await other.close()
    expect(await status()).toMatch(/^quorum +none: only a available$/m)
    expect(await status()).toMatch(
      /^voters +only 1 of 3 voters can vote, so leases and agreed calls fail; `hearsay doctor`/m,
    )
  })
})
