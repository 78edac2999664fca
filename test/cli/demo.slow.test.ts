/** Runs the built `hearsay demo` with real nodes, and types commands through a pipe, like a script. */

import { sep } from 'node:path'
import { expect, it } from 'vitest'
import { freePorts } from '../../scripts/support/free-ports.ts'
import { Subprocess } from '../../scripts/support/subprocess.ts'
import { atEnd, describeTogether, scratchFolder } from '../support/cleanup.ts'
import { DocPage } from '../support/doc-page.ts'
import { eventually } from '../support/nodes.ts'
import { isAlive, PROGRAM, spawnOnTerminal, spawnProgram } from '../support/programs.ts'
import { IS_WINDOWS, itNeeds } from '../support/system.ts'
import { run } from './command.ts'

const TOUR = new DocPage('docs/tour.md')
const STOP_WAIT_MS = 15_000

class Script {
  readonly program: Subprocess
  #commands = 0

  constructor(flags: readonly string[]) {
    this.program = new Subprocess(process.execPath, [PROGRAM, 'demo', ...flags], {
      mergesOutput: true,
      // As a shell runs an installed program. On Windows, Vitest spells all variables in capitals.
      env: { ...process.env, npm_command: undefined, NPM_COMMAND: undefined },
    })
    atEnd(async () => {
      await this.program.stop(STOP_WAIT_MS)
      // On Windows that has killed the demo, and its nodes stop afterwards.
      if (IS_WINDOWS) await eventually(() => !this.pids().some(isAlive))
      expect(this.pids().filter(isAlive)).toEqual([])
    })
  }

  get output(): string {
    return this.program.stdout.text
  }

  /** Runs one command and resolves with its output. */
  async ask(line: string): Promise<string> {
    const mark = `# mark ${++this.#commands}`
    const begin = this.output.length
    this.program.write(`${line}\n${mark}\n`)
    await this.program.until(new RegExp(`hearsay> ${mark}\n`))
    const answer = this.output.slice(begin)
    const echo = `hearsay> ${line}\n`
    return answer.slice(answer.indexOf(echo) + echo.length, answer.indexOf(`hearsay> ${mark}`))
  }

  /** Repeats a command until its output contains the answer, because a write takes time to spread. */
  async askUntil(line: string, answer: string): Promise<void> {
    await eventually(async () => (await this.ask(line)).includes(answer))
  }

  async quit(): Promise<string> {
    this.program.child.stdin?.end('quit\n')
    await this.program.ended
    return this.output
  }

  /** The pids of all nodes that the demo has ever started. */
  pids(): readonly number[] {
    return [...new Set([...this.output.matchAll(/pid (\d+)/g)].map(([, pid]) => Number(pid)))]
  }
}

async function start(dir: string, ...flags: string[]): Promise<Script> {
  const [port] = await freePorts(1)
  const script = new Script(['--dir', dir, '--port', String(port), ...flags])
  await script.program.until(/From another terminal/)
  return script
}

/** Replaces durations, pids and further numbers, which differ in each run. */
function masked(text: string): string {
  return text
    .trimEnd()
    .replace(/at once|(after|in) [\d.]+ m?s/g, 'soon')
    .replace(/unknown|[\d.]+ m?s/g, 'a while')
    .replace(/\d+/g, '#')
    .replace(/ +/g, ' ')
}

describeTogether('the demo', () => {
  it('does what the tour in docs/ shows, and keeps all data of killed and stopped nodes', async () => {
    const dir = scratchFolder()
    const script = await start(dir)
    // The hint must work for every verb, also for those without --url.
    const assignment = IS_WINDOWS ? "\\$env:HEARSAY_URL='(.*)'" : 'export HEARSAY_URL=(.*)'
    const hint = new RegExp(`^From another terminal in this folder: ${assignment}\\n +hearsay get `, 'm')
    const [, url = ''] = hint.exec(script.output) ?? []
    expect(script.output).toContain(`n1  ${url}  redis:`)
    const [shownStart = '', ...shownSteps] = TOUR.blocks('text')
    const shownCommands = shownSteps.map((step) => `${step.trimEnd()}\n`).join('')
    const asShown = (text: string): string =>
      masked(text.replaceAll(dir + sep, '.hearsay/').replaceAll(dir, '.hearsay'))
    // Only the first of the demo's ports is reserved. If another test has one of the others, the demo moves on.
    const started = script.output.slice(0, script.output.indexOf('\n\nTry:')).replace(/^(Port \d+ is in use.*\n)+/, '')
    expect(asShown(started)).toBe(asShown(shownStart))
    const typed = [...shownCommands.matchAll(/^hearsay> (.*)$/gm)].map(([, line = '']) => line)
    expect(typed.length).toBeGreaterThan(8)
    const [, watchWords = ''] = /^npx hearsay (watch .*) --url \S+:7072$/m.exec(TOUR.text) ?? []
    const [, thirdUrl = ''] = /n3 {2}(ws:\S+)/.exec(script.output) ?? []
    const watch = new Subprocess(process.execPath, [PROGRAM, ...watchWords.split(' '), '--url', thirdUrl])
    atEnd(() => watch.stop(STOP_WAIT_MS))
    await watch.until(/^ready$/m)
    let said = ''
    for (const line of typed) said += `hearsay> ${line}\n${await script.ask(line)}`
    expect(asShown(said)).toBe(asShown(shownCommands))
    await watch.until(/flags\/beta/)
    expect(masked(watch.stdout.text.replaceAll('\t', ' '))).toContain(masked(TOUR.blocks('console').at(-1) ?? '?'))

    await script.ask('del flags/theme n2')
    await script.askUntil('get flags/theme', 'all agree: (nothing)')
    await script.ask('partition n1,n2 | n3')
    await script.ask('put brief 1 n3 --ttl 1h')
    await script.askUntil('get brief n3', '1')
    expect(await script.ask('get brief n1')).toBe('(nothing)\n')
    expect(await script.ask('status')).toContain('network cut: n1,n2 | n3; the nodes differ')
    expect(await script.ask('get brief --json n3')).toContain('"value":1')
    expect(await script.ask('help')).toMatch(/staleness is .*\n.*equal contents hold /)
    await script.ask('put offset -abc n2')
    expect(await script.ask('GET offset n1')).toBe('"-abc"\n')
    expect(await script.ask('put a')).toContain('put needs KEY VALUE [NODE]')
    await script.ask('heal')

    // The dashboard of each node sends its orders to the demo, so it keeps working when that node is killed.
    const page = await fetch(url.replace('ws', 'http'), { headers: { accept: 'text/html' } })
    const settings = /<meta name="hearsay" content="([^"]*)">/.exec(await page.text())?.[1] ?? ''
    const { nodes, controls } = JSON.parse(settings.replaceAll('&quot;', '"'))
    expect(nodes[0]).toEqual({ name: 'n1', url })
    expect(await (await fetch(`${controls}/text`)).text()).toContain(`>${JSON.stringify(nodes)}</script>`)
    const order = async (origin: string, what: object): Promise<string> => {
      const headers = { origin, 'content-type': 'application/json' }
      return (await fetch(`${controls}/control`, { method: 'POST', headers, body: JSON.stringify(what) })).text()
    }
    expect(await order('http://stranger.example', { do: 'kill', node: 'n1' })).toContain('ERR_NOT_ALLOWED')
    // A second cut keeps the first one.
    expect(await order(controls, { do: 'cut', nodes: [] })).toContain('ERR_USAGE')
    expect(await order(controls, { do: 'cut', nodes: ['n3'] })).toContain('Cut: n1,n2 | n3.')
    expect(await order(controls, { do: 'cut', nodes: ['n1'] })).toContain('Cut: n2 | n1 | n3.')
    expect(await order(controls, { do: 'heal' })).toContain('The network is whole again')
    for (const verb of ['pause', 'restart'])
      expect(await order(controls, { do: verb, node: 'n9' })).toContain('no node is named')
    expect(await order(controls, { do: 'quit' })).toContain('an order is one of')

    // A killed node keeps its data, and is cut off again after its restart.
    await script.ask('put a 1 n3')
    expect(await order(new URL(page.url).origin, { do: 'kill', node: 'n3' })).toMatch(/n3 \(pid \d+\) is dead/)
    expect(await (await fetch(`${controls}/nodes`)).json()).toMatchObject({
      nodes: [{}, {}, { name: 'n3', error: {} }],
    })
    expect(await script.ask('kill n3')).toBe('n3 is already down\n')
    expect(await script.ask('get a n3')).toContain('n3 is down, killed (SIGKILL)')
    await script.ask('partition n3')
    await script.ask('put a 2 n1')
    expect(await script.ask('restart n3')).toMatch(/^n3 is up again after .+\nn3 can reach no other node\n$/)
    expect(await script.ask('get a n3')).toBe('1\n')
    expect(await script.ask('heal')).toContain('all nodes agree again')
    expect(await script.ask('get a')).toBe('all agree: 2\n')
    expect(await script.ask('pause n2 60')).toContain('n2 is suspended for 60 s')
    await script.askUntil('status', 'n2   silent')
    const [, , , restarted = 0] = script.pids()
    process.kill(restarted, 'SIGKILL')
    // Windows reports only an exit code for a process that another program has killed.
    await script.program.until(
      IS_WINDOWS ? /n2 ended unexpectedly \(exit code 1\)/ : /n2 ended unexpectedly \(SIGKILL\)/,
    )
    expect(await script.ask('status')).toMatch(/n2 +down +ended unexpectedly/)
    expect(await script.quit()).toContain('n1, n3 have stopped.')
    expect(script.output).toContain('unknown or malformed command: put a\n')
    expect(script.program.end).toBe('exit code 2')
    expect(script.pids()).toHaveLength(5)
    expect(script.pids().filter(isAlive)).toEqual([])

    const again = await start(dir, '--nodes', '2')
    expect(again.output).toContain('Not started: n3 of an earlier start')
    expect(again.output).toContain('--fresh deletes the data of all nodes')
    expect(await again.ask('get a')).toBe('all agree: 2\n')

    // When the demo itself is killed, all its nodes end.
    again.program.child.kill('SIGKILL')
    await eventually(() => !again.pids().some(isAlive))
  })

  it('reports the end of a node that has left as normal', async () => {
    const script = await start(scratchFolder())
    await script.ask('leave')
    await eventually(() => script.output.includes('n1 ended normally'))
  })

  itNeeds('shell')('stops its nodes when npm was asked to stop, and has stopped only its shell', async () => {
    const [port] = await freePorts(1)
    // With a second command, no shell replaces itself by the first one.
    const command = `"${process.execPath}" "${PROGRAM}" demo --nodes 1 --port ${port} --dir "${scratchFolder()}"; true`
    const shell = spawnProgram('sh', ['-c', command], { env: { PATH: process.env.PATH, npm_command: 'run-script' } })
    await shell.until(/From another terminal/)
    shell.child.kill('SIGTERM')
    // The output ends with the demo.
    await shell.ended
    expect(shell.stdout.text).toContain('n1 has stopped.')
  })

  it('shows a flag, a watch, a partition, a crash and a new leader on the tour', { concurrent: false }, async () => {
    const script = await start(scratchFolder())
    const tour = await script.ask('tour')
    const seen = [...tour.matchAll(/^(?:hearsay> (.*)|(all agree: .*|they differ|\[watch .*|\s+n.*"))$/gm)]
    expect(seen.map(([, typed, shown]) => typed ?? shown)).toEqual([
      'put flags/theme light n1',
      'get flags/theme',
      'all agree: "light"',
      'watch flags/theme n3',
      '[watch on n3] put flags/theme "light"',
      '[watch on n3] ready',
      'put flags/theme dark n1',
      '[watch on n3] put flags/theme "dark"',
      'partition n1,n2 | n3',
      'put flags/theme blue n3',
      '[watch on n3] put flags/theme "blue"',
      'put flags/theme green n1',
      'get flags/theme',
      '  n1,n2  "green"',
      '  n3     "blue"',
      'they differ',
      'heal',
      '[watch on n3] put flags/theme "green"',
      'get flags/theme',
      'all agree: "green"',
      'history flags/theme n3 --since 1h',
      'del flags/theme n3',
      'revert flags/theme n3 --since 1h --by n3 --yes',
      'get flags/theme',
      'all agree: "green"',
      'kill n3',
      'del flags/theme n1',
      'put flags/beta true n1',
      'restart n3',
      'get flags/theme',
      'all agree: (nothing)',
      'get flags/beta',
      'all agree: true',
      'lead n3',
      'kill n3',
      'lead n1',
      'restart n3',
    ])
    expect(tour.match(/leads after/g)).toHaveLength(2)
    expect(tour).toMatch(/flags\/theme +- +n3 +"dark" +"blue" +lost/)
    expect(tour).toContain('That was the tour')

    // A leader also loses its lease if it is partitioned, suspended, or asked to step down.
    await script.ask('partition n1 | n2,n3')
    expect(await script.ask('lead n3')).toContain('n3 leads after')
    await script.ask('heal')
    await script.ask('pause n3 4')
    expect(await script.ask('lead n1')).toContain('n1 leads after')
    expect(await script.ask('lead n2')).toContain('n2 leads after')
    // A call that fails is no mistake of the script.
    expect(await script.ask('add flags/beta 1')).toContain('ERR_INVALID')
    await script.ask('kill n2')
    expect(await script.ask('get a n2')).toContain('ERR_UNREACHABLE')
    await script.quit()
    expect(script.program.end).toBe('exit code 0')
  })

  it('takes the actions of `hearsay local`, also while its first node is down', async () => {
    const dir = scratchFolder()
    const script = await start(dir, '--nodes', '2')
    const env = { HEARSAY_URL: (await run(['local', 'url', 'n1', '--dir', dir])).stdout.trim() }
    await run(['local', 'crash', 'n1'], { env })
    await run(['local', 'partition', 'n2'], { env })
    expect(await script.ask('status')).toContain('network cut: n2 | n1; one node is up')
  })

  itNeeds('terminal')(
    'pauses after each step on a terminal; Ctrl-C ends the tour, and pressed twice it stops the nodes',
    { concurrent: false },
    async () => {
      const [port] = await freePorts(1)
      const flags = `--dir "${scratchFolder()}" --port ${port}`
      const command = `stty rows 40 cols 100; exec "${process.execPath}" "${PROGRAM}" demo ${flags}`
      const terminal = spawnOnTerminal(command, { XDG_STATE_HOME: scratchFolder() })
      await terminal.until(/From another terminal[\s\S]*hearsay> /)
      terminal.write('tour\r')
      await terminal.until(/1 of 8: Enter continues/)
      terminal.write('\r')
      await terminal.until(/watch on n3.*"dark"[\s\S]*2 of 8: Enter continues/)
      terminal.write('\r')
      await terminal.until(/they differ[\s\S]*3 of 8: Enter continues/)
      terminal.write('\u0003')
      await terminal.until(/\^C\s[\s\S]*still cut. To heal it: heal[\s\S]*hearsay> /)
      terminal.write('ls\r')
      await terminal.until(/\nflags\/theme\s[\s\S]*hearsay> /)
      terminal.write('\u0003')
      await terminal.until(/Press Ctrl-C again[\s\S]*hearsay> /)
      terminal.write('\u0003')
      await terminal.until(/n1, n2, n3 have stopped/)
      expect((await terminal.ended).code).toBe(0)
    },
  )
})
