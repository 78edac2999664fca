/**
 * Runs the examples as separate programs against nodes of this test, and checks what their first lines promise. The
 * tests wait for the output of a program or for a change in the store, never for a time.
 */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest'
import { Chromium, findChromium } from '../../scripts/support/chromium.ts'
import { freePorts } from '../../scripts/support/free-ports.ts'
import type { Subprocess } from '../../scripts/support/subprocess.ts'
import { connect } from '../../src/client/connect.ts'
import { createNode, type HearsayNode } from '../../src/node/create-node.ts'
import { startClient, startNode, until } from '../support/nodes.ts'
import { spawnProgram } from '../support/programs.ts'
import { IS_WINDOWS, itNeeds } from '../support/system.ts'

function example(name: string, args: readonly (string | number)[], env: Record<string, string> = {}): Subprocess {
  const file = join(import.meta.dirname, '../../scripts/examples', `${name}.js`)
  const options = { env: { ...process.env, ...env }, mergesOutput: true }
  return spawnProgram(process.execPath, [file, ...args.map(String)], options)
}

/** Stops a program, and resolves with its exit code. */
async function end(program: Subprocess, signal: NodeJS.Signals): Promise<number | null> {
  program.child.kill(signal)
  return (await program.ended).code
}

it('the example shops runs a chain, whose shops keep selling without their office', async () => {
  const program = example('shops', [])
  await program.until(/west has the order of north: two crates/)
  await program.until(/west holds the lock/)
  await program.until(/without the office, north counts 5\nwith the office, north counts 15/)
  expect((await program.ended).code).toBe(0)
})

it.each(['split-brain', 'crash-recovery', 'permanent-delete'])('the example %s prints what it says', async (name) => {
  const source = readFileSync(join(import.meta.dirname, `../../scripts/examples/${name}.js`), 'utf8')
  const program = example(name, [], { FORCE_COLOR: '0' })
  await program.ended
  expect(program.stdout.text).toBe([...source.matchAll(/\/\/ prints (.*\n)/g)].map(([, line]) => line).join(''))
})

describe('the example', () => {
  let nodes: readonly HearsayNode<unknown>[]
  let urls: readonly string[]

  beforeEach(async () => {
    const start = (name: string, ...seeds: string[]): Promise<HearsayNode<unknown>> =>
      createNode({ name, listen: '127.0.0.1:0', logLevel: 'silent', seeds, faults: true })
    const first = await start('n1')
    nodes = [first, await start('n2', first.url)]
    urls = nodes.map(({ url }) => url)
    // A client learns about other nodes only when it connects.
    await until('the nodes know each other', () => nodes.every((node) => node.status().members.alive === 2))
  })

  afterEach(async () => {
    for (const node of nodes) await node.close()
  })

  it('feature-flags applies a flag that is set on another process', async () => {
    const [http1 = 0, http2 = 0, port1 = 0, port2 = 0] = await freePorts(4)
    const first = example('feature-flags', [http1, port1])
    await first.until(/http/)
    const second = example('feature-flags', [http2, port2, `127.0.0.1:${port1}`])
    await second.until(/http/)
    const ask = async (port: number, path = '', init: RequestInit = {}): Promise<string> =>
      (await fetch(`http://127.0.0.1:${port}/${path}`, init)).text()
    expect(await ask(http2)).toBe('Hello.\n')
    expect(await ask(http1, 'flags/friendly', { method: 'PUT', body: 'true' })).toBe('friendly is set.\n')
    await until('the other process has the flag', async () => (await ask(http2)) === 'Hello, nice to see you!\n')
    expect((await fetch(`http://127.0.0.1:${http1}/flags/friendly`, { method: 'PUT', body: 'no JSON' })).status).toBe(
      400,
    )
    // On Windows a signal from another process kills immediately.
    if (!IS_WINDOWS) expect(await Promise.all([end(first, 'SIGTERM'), end(second, 'SIGINT')])).toEqual([0, 0])
  })

  it('workers share a node, and all have a flag that is set there', async () => {
    const [http = 0, port = 0] = await freePorts(2)
    const service = example('workers', [http, port])
    await service.until(/(worker.*\n){2}/)
    // Each connection reaches the next worker.
    const ask = async (): Promise<string> =>
      (await fetch(`http://127.0.0.1:${http}`, { headers: { connection: 'close' } })).text()
    expect(await ask()).toBe('Hello.\n')
    expect(await ask()).toBe('Hello.\n')
    await fetch(`http://127.0.0.1:${port}/kv/flags/friendly`, { method: 'PUT', body: 'true' })
    const friendly = 'Hello, nice to see you!\n'
    await until('both workers have the flag', async () => (await ask()) === friendly && (await ask()) === friendly)
  })

  it('config-watcher applies changes from any node, also after its own node has stopped', async () => {
    const [first, second] = nodes
    const watcher = example('config-watcher', [urls[0] ?? ''])
    const steps: string[] = []
    const greeted = (name: string, everyMs = 2_000): Promise<unknown> => {
      steps.push(`\\{"name":"${name}","everyMs":${everyMs}\\}\nHello, ${name}\n`)
      return watcher.until(new RegExp(steps.join('[^]*')))
    }
    await greeted('world')
    await second?.put('config/name', 'Ada')
    await greeted('Ada')
    await second?.put('config/everyMs', 1_900)
    await greeted('Ada', 1_900)
    await second?.put('config/everyMs', 'often')
    await greeted('Ada')
    await first?.close()
    await second?.delete('config/name')
    await greeted('world')
  })

  it('shared-limit keeps working on both sides of a partition, and then adds up their calls and guests', async () => {
    const [url1 = '', url2 = ''] = urls
    const programs = [url1, url2, url2].map((url) => example('shared-limit', [0, url]))
    const addresses = await Promise.all(programs.map(async (program) => (await program.until(/http:\S+/))[0]))
    const ask = async (at: number, name: string, method = 'GET'): Promise<string> =>
      (await fetch(`${addresses[at]}/${name}`, { method })).text()
    const hasCalls = (count: number) => (): Promise<boolean> =>
      Promise.all(nodes.map((node) => node.counter('calls/ada').get())).then((all) => all.every((at) => at === count))

    expect(await ask(0, 'ada')).toBe('ada: call 1 of 5. Here: ada\n')
    await until('both nodes have the call', hasCalls(1))
    const operator = connect(url1, { discover: false })
    onTestFinished(() => operator.close())
    await operator.admin.fault(['n2'])
    expect(await ask(0, 'ada')).toBe('ada: call 2 of 5. Here: ada\n')
    expect(await ask(0, 'eve')).toBe('eve: call 1 of 5. Here: ada, eve\n')
    expect(await ask(1, 'ada')).toBe('ada: call 2 of 5. Here: ada\n')
    expect(await ask(2, 'bob')).toBe('bob: call 1 of 5. Here: ada, bob\n')

    await operator.admin.fault([])
    await until('the nodes have the calls of both sides', hasCalls(3))
    expect(await ask(0, 'ada')).toBe('ada: call 4 of 5. Here: ada, bob, eve\n')
    expect(await ask(0, 'bob', 'DELETE')).toBe('bob: call 2 of 5. Here: ada, eve\n')
    expect(await ask(0, 'ada')).toBe('ada: call 5 of 5. Here: ada, eve\n')
    expect(await ask(0, 'ada')).toBe('ada: no more than 5 calls in a minute\n')
  })

  it('last-seats sells each seat once, and during a partition only on the side with most voters', async () => {
    const third = await startNode({ name: 'n3', seeds: urls, faults: true })
    await third.setVoters(['n1', 'n2', 'n3'])
    const programs = [...urls, third.url].map((url) => example('last-seats', [0, url], { TIMEOUT_MS: '1500' }))
    const addresses = await Promise.all(programs.map(async (program) => (await program.until(/http:\S+/))[0]))
    const buy = async (at: number, name: string): Promise<string> =>
      (await fetch(`${addresses[at]}/${name}`, { method: 'POST' })).text()

    await until('the voters vote', async () => (await buy(0, 'ada')) === 'ada has seat 1 of 3\n')
    const { admin } = startClient(third.url, { discover: false })
    await admin.fault(['n1', 'n2'])
    const [bob, eve] = await Promise.all([buy(1, 'bob'), buy(2, 'eve')])
    expect(bob).toBe('bob has seat 2 of 3\n')
    expect(eve).toBe('eve has no seat yet: ask again (ERR_NO_MAJORITY)\n')

    await admin.fault([])
    await until('the partition has healed', async () => (await buy(2, 'ada')) === 'ada has seat 1 of 3\n')
    const answers = await Promise.all([buy(0, 'guest-0'), buy(1, 'guest-1'), buy(2, 'guest-2')])
    const outcomes = answers.map((answer) => answer.replace(/^\S+ /, '').trim()).sort()
    expect(outcomes).toEqual(['has seat 3 of 3', 'is too late: sold out', 'is too late: sold out'])
  })

  itNeeds('signals')('discovery drops a crashed instance at its expiry, and a stopped instance at once', async () => {
    const [port1 = 0, port2 = 0] = await freePorts(2)
    const env = { TTL_MS: '1500' }
    const first = example('discovery', ['offer', port1, urls[0] ?? ''], env)
    const second = example('discovery', ['offer', port2, urls[1] ?? ''], env)
    const user = example('discovery', ['use', urls[1] ?? ''], env)
    await Promise.all([port1, port2].map((port) => user.until(new RegExp(`Hello from ${port}\n`))))
    await end(first, 'SIGKILL')
    await user.until(new RegExp(`127.0.0.1:${port1} is gone: expire\n`))
    expect(await end(second, 'SIGINT')).toBe(0)
    await user.until(new RegExp(`127.0.0.1:${port2} is gone: delete\n`))
  })

  const chromium = findChromium()

  it.runIf(chromium !== undefined)('presence lists pages that are connected to different nodes', async () => {
    const presence = example('presence', urls, { PORT: '0' })
    const [url] = await presence.until(/http:\S+/)
    // The second visitor is a frame in the page of the first one, because a browser takes a second to start.
    await using page = await Chromium.start(chromium ?? '', 500, 400)
    await page.open(url)
    const people = (inDocument: string): Promise<string> =>
      page.evaluate(`[...${inDocument}.querySelectorAll('li')].map((li) => li.textContent).join()`)
    await until('the page lists its visitor', async () => (await people('document')) === 'guest-1on n1')
    await page.evaluate(
      '{ const frame = document.createElement("iframe"); frame.src = "/"; document.body.append(frame) }',
    )
    for (const seenBy of ['document', 'frames[0].document'])
      await until('both visitors are listed', async () => (await people(seenBy)) === 'guest-1on n1,guest-2on n2')
    await page.evaluate('{ frames[0].location = "about:blank" }')
    await until('the page drops the closed one', async () => (await people('document')) === 'guest-1on n1')
    expect(page.complaints).toEqual([])
  })

  it.runIf(chromium !== undefined)('presence makes a token for each visitor of nodes with a secret', async () => {
    const secret = 'S'.repeat(40)
    await using node = await createNode({ name: 'closed', listen: '127.0.0.1:0', logLevel: 'silent', secret })
    const presence = example('presence', [node.url], { PORT: '0', HEARSAY_SECRET: secret })
    const [url] = await presence.until(/http:\S+/)
    await using page = await Chromium.start(chromium ?? '', 500, 400)
    await page.open(url)
    const people = (): Promise<string> => page.evaluate(`document.querySelector('li')?.textContent`)
    await until('the page lists its visitor', async () => (await people()) === 'guest-1on closed')
    expect(page.complaints).toEqual([])
  })
})
