/** The prompt runs every verb as in a shell, over one connection. Ctrl-C ends the verb and not the prompt. */

import { once } from 'node:events'
import { readFileSync, statSync, writeFileSync } from 'node:fs'
import { createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { Transcript } from '../../scripts/support/subprocess.ts'
import { runCommand } from '../../src/cli/command/run-command.ts'
import { defineVerb } from '../../src/cli/command/verb.ts'
import { Output } from '../../src/cli/io/output.ts'
import { TerminalPrompt } from '../../src/cli/prompt/terminal-prompt.ts'
import { KeptClients } from '../../src/cli/repl/kept-clients.ts'
import { startVerb, type TypedVerb } from '../../src/cli/repl/typed-verb.ts'
import type { HearsayError } from '../../src/core/errors.ts'
import { newFolder } from '../platform/folders.ts'
import { listen } from '../support/nodes.ts'
import { PROGRAM, spawnOnTerminal } from '../support/programs.ts'
import { IS_WINDOWS, itNeeds } from '../support/system.ts'
import { run, startNode, VERBS } from './command.ts'
import { Screen } from './screen.ts'

const CTRL_C = '\u0003'
const CTRL_D = '\u0004'
const UP = '\u001b[A'
const READY = 'ready: changes follow as they happen; Ctrl-C ends the watch'

/** Runs `hearsay` on a simulated terminal. */
function openPrompt(url: string, state = newFolder(), columns = 80) {
  const screen = new Screen(columns)
  const output = new Output(screen, true)
  const ended = runCommand(VERBS, [], {
    env: { HEARSAY_URL: url, XDG_STATE_HOME: state, NO_COLOR: '1' },
    stdin: screen.keys,
    stdout: output,
    stderr: output,
    terminal: screen.terminal,
    onStop: () => () => {},
  })
  onTestFinished(async () => {
    screen.type(CTRL_C + CTRL_C + CTRL_D)
    await ended
    expect(screen.isRaw).toBe(false)
  })
  return { screen, ended, history: join(state, 'hearsay', 'history') }
}

/** Starts the node `alpha`, and waits for a prompt at it. */
async function promptAtNode(columns?: number) {
  const node = await startNode({ name: 'alpha' })
  const opened = openPrompt(node.url, newFolder(), columns)
  await opened.screen.shows('alpha> ▏')
  return { node, ...opened }
}

// `node:readline` reads the variable of this process, and paints nothing if it is `dumb`.
beforeEach(() => {
  vi.stubEnv('TERM', 'xterm')
  return () => vi.unstubAllEnvs()
})

describe('the prompt', () => {
  it('opens if hearsay runs on a terminal without a verb', async () => {
    const { screen, ended } = await promptAtNode()
    screen.type('put greeting "hello there"\r')
    await screen.shows('alpha> put greeting "hello there"', 'alpha> ▏')
    screen.type('hearsay get greeting # as on a page\r')
    await screen.shows('alpha> hearsay get greeting # as on a page', '"hello there"', 'alpha> ▏')
    screen.type('get\r')
    await screen.shows('hearsay: ERR_USAGE: get needs KEY', '  hint: `hearsay get --help` tells more', 'alpha> ▏')
    screen.type('exit\r')
    expect(await ended).toBe(0)
  })

  it('completes verbs, flags and keys, and lists the choices at the second Tab', async () => {
    const { node, screen } = await promptAtNode()
    await node.batch(
      ['user/ada', 'user/alan', 'with space', 'with spice'].map((key) => ({ type: 'put', key, value: 1 })),
    )
    screen.type('pu\t')
    await screen.shows('alpha> put ▏')
    screen.type('\u0015get u\t')
    await screen.shows('alpha> get user/a▏')
    screen.type('\t')
    await screen.shows('user/ada   user/alan', '', 'alpha> get user/a▏')
    screen.type('d\t--co\tj\t\r')
    await screen.shows('alpha> get user/ada --codec json', '1', 'alpha> ▏')
    screen.type('get w\t\t')
    await screen.shows('with space  with spice', '', "alpha> get 'with sp▏")
    screen.type('a\t\r')
    await screen.shows("alpha> get 'with space'", '1', 'alpha> ▏')
  })

  it('continues after Ctrl-C, whether or not the verb listens for it', async () => {
    const { node, screen } = await promptAtNode()
    screen.type('watch\r')
    await screen.shows(READY, '▏')
    await node.put('k', 1)
    await screen.shows(READY, 'put     k  1', '▏')
    screen.type(CTRL_C)
    await screen.shows('^C', 'alpha> ▏')

    const silent = createServer()
    screen.type(`get k --url ${await listen(silent)}\rtyped ahead`)
    const [socket] = (await once(silent, 'connection')) as [Socket]
    screen.type(`${CTRL_C}get k\r`)
    await screen.shows('^C', 'not executed: typed ahead', 'alpha> get k', '1', 'alpha> ▏')
    socket.destroy()
  })

  it('leaves an unfinished line on the screen at Ctrl-C, and explains how to leave if the line is empty', async () => {
    const { screen } = await promptAtNode()
    screen.type('get')
    await screen.shows('alpha> get▏')
    screen.type(CTRL_C)
    await screen.shows('alpha> get^C', 'alpha> ▏')
    screen.type(CTRL_C)
    await screen.shows('alpha> get^C', 'press Ctrl-D or type exit to leave', 'alpha> ▏')
  })

  it('passes typed lines to a verb that reads them', async () => {
    const { node, screen, history } = await promptAtNode()
    screen.type(`put note -\rone\rtwo\r${CTRL_D}`)
    await screen.shows('two', 'alpha> ▏')
    expect(await node.get('note')).toBe('one\ntwo')
    // The second line came before the question, so it is no answer.
    screen.type('del --prefix no\ry\r')
    await screen.shows('delete 1 key that begins with "no"? [y/N] ▏')
    screen.type('y\r')
    await screen.shows('deleted 1 key', 'alpha> ▏')
    expect(await node.has('note')).toBe(false)
    expect(readFileSync(history, 'utf8')).toBe('put note -\ndel --prefix no\n')
    expect(screen.text.match(/y\/N/g)).toHaveLength(1)
    screen.type(UP + UP)
    await screen.shows('alpha> put note -▏')
  })

  it('does not pass keystrokes after Ctrl-C to the interrupted verb', async () => {
    const { node, screen } = await promptAtNode()
    await node.put('keep', 'precious')
    screen.type('put keep -\rhal\r')
    await screen.shows('hal', '▏')
    screen.type(`${CTRL_C}get keep\r`)
    await screen.shows('alpha> get keep', '"precious"', 'alpha> ▏')
  })

  it('shows a lost connection, and reconnects', async () => {
    const { node, screen } = await promptAtNode()
    const address = node.url.replace('ws://', '')
    screen.type('put k 1\r')
    await screen.shows('alpha> put k 1', 'alpha> ▏')
    await node.close()
    await screen.shows(`${address} (unreachable)> ▏`)
    screen.type('get k\r')
    await expect.poll(() => screen.text).toContain('hearsay: ERR_UNREACHABLE')
    await startNode({ name: 'beta', listen: address })
    // The new node is empty, and the prompt does not require the writes of the old one.
    screen.type('ls --count\r')
    await screen.shows('0', 'beta> ▏')
  })

  it('saves its history in a private file, without secrets', async () => {
    const first = await promptAtNode()
    first.screen.type('get a\rput db/password hunter2\r get b\rexit\r')
    expect(await first.ended).toBe(0)
    expect(readFileSync(first.history, 'utf8')).toBe('get a\nexit\n')
    if (!IS_WINDOWS) expect(statSync(first.history).mode & 0o777).toBe(0o600)

    writeFileSync(first.history, Array.from({ length: 2_500 }, (_, i) => `get ${i}\n`).join(''))
    const next = openPrompt(first.node.url, join(first.history, '../..'))
    await next.screen.shows('alpha> ▏')
    next.screen.type(UP + UP)
    await next.screen.shows('alpha> get 2498▏')
    expect(readFileSync(first.history, 'utf8').split('\n')).toHaveLength(1_001)
  })

  it('finds earlier lines that begin like the typed one with the up arrow', async () => {
    const { screen } = await promptAtNode()
    screen.type(`put a 1\r\nget a\r\npu${UP}`)
    await screen.shows('alpha> put a 1', 'alpha> get a', '1', 'alpha> put a 1▏')
  })

  it('prints a message above a wrapped line, and keeps the line and its cursor', async () => {
    const screen = new Screen(10)
    const prompt = new TerminalPrompt(screen.terminal, {
      paint: (text) => text,
      history: { lines: [], add: () => {} },
      complete: async () => [[], ''],
      onInterrupt: () => {},
    })
    onTestFinished(() => prompt.close())
    prompt.print('first')
    const line = prompt.read(() => '> ')
    screen.type('0123456789ab\u001b[D')
    await screen.shows('first', '> 01234567', '89a▏b')
    prompt.print('second')
    await screen.shows('first', 'second', '> 01234567', '89a▏b')
    screen.type('\r')
    expect(await line).toBe('0123456789ab')
  })

  it('neither shows nor saves the password in an address', async () => {
    const { screen, history } = openPrompt('ada:hunter2@127.0.0.1:1')
    await screen.shows('ada:…@127.0.0.1:1 (unreachable)> ▏')
    screen.type('connect ws://ada:hunter2@127.0.0.1:1\rget k --url ada:hunter2@127.0.0.1:1\rls --limit x\r')
    await screen.shows('  hint: `hearsay ls --help` tells more', 'ada:…@127.0.0.1:1 (unreachable)> ▏')
    expect(readFileSync(history, 'utf8')).toBe('ls --limit x\n')
    expect(screen.text.replaceAll(/^.*> (connect|get) .*$/gm, '')).not.toContain('hunter2')
  })

  it('wraps messages between words', async () => {
    const { screen } = await promptAtNode(30)
    screen.type('ls a b\r')
    await screen.shows(
      'hearsay: ERR_USAGE: ls takes',
      '  [PREFIX]; unexpected',
      '  argument "b"',
      '  hint: `hearsay ls --help`',
      '    tells more',
      'alpha> ▏',
    )
  })

  it('wraps nothing on a terminal that does not report its width', () => {
    expect(new Output(new Screen(0), true).columns).toBeUndefined()
  })

  it('wraps a long line at the width of the terminal, and cuts long lists', async () => {
    const { node, screen } = await promptAtNode(30)
    await node.batch(Array.from({ length: 150 }, (_, i) => ({ type: 'put', key: `item/${i + 100}`, value: i })))
    screen.type('put a 0123456789012345678901234')
    await screen.shows('alpha> put a 01234567890123456', '78901234▏')
    screen.type('\u001b[D\u001b[DX')
    await screen.shows('alpha> put a 01234567890123456', '789012X▏34')
    screen.type('\u0015\u000bget it\t\t')
    await expect
      .poll(() => screen.text)
      .toMatch(/\nitem\/100 +item\/101\n(item.*\n){49}… and more\n+alpha> get item\/▏$/)
  })
})

describe('a verb at a prompt', () => {
  it('gets no client after Ctrl-C has ended its input, so it cannot store half a value', async () => {
    const clients = new KeptClients(['ws://127.0.0.1:1'], { cluster: '', timeout: 1_000 }, () => {})
    onTestFinished(() => clients.close())
    let report = (_: string): void => {}
    const reported = new Promise<string>((resolve) => {
      report = resolve
    })
    const take = defineVerb({
      name: 'take',
      summary: '',
      operands: [],
      flags: {},
      examples: [],
      run: async (_, __, io) => {
        const text = (await io.stdin.toArray()).join('')
        try {
          io.clients?.open(clients.urls, { cluster: '', timeout: 1_000 })
          report(`${text} would be stored`)
        } catch (error) {
          report((error as HearsayError).code)
        }
        return 0
      },
    })
    let end = (_: undefined): void => {}
    const lines = [Promise.resolve('hal'), new Promise<undefined>((resolve) => (end = resolve))]
    const output = new Output(new Transcript(), false)
    const io = { env: {}, stdin: new Screen().keys, stdout: output, stderr: output, clients, onStop: () => () => {} }
    const verb = await new Promise<TypedVerb>((resolve) => {
      const started = startVerb([take], ['take'], io, () => {
        if (lines.length === 1) setImmediate(() => resolve(started))
        return lines.shift() ?? Promise.resolve(undefined)
      })
    })
    verb.interrupt()
    expect(await verb.ended).toBe(130)
    end(undefined)
    expect(await reported).toBe('ERR_ABORTED')
  })
})

describe('on a real terminal', () => {
  itNeeds('terminal')('sends Ctrl-C to the verb, ends at Ctrl-D, and restores the terminal', async () => {
    const { url } = await startNode({ name: 'alpha' })
    const command = `stty rows 24 cols 80; "${process.execPath}" "${PROGRAM}"; echo "ended with $?"; stty -a`
    const terminal = spawnOnTerminal(command, { HEARSAY_URL: url, XDG_STATE_HOME: newFolder() })
    await terminal.until(/alpha> /)
    terminal.write('watch\r')
    await terminal.until(/ready/)
    terminal.write(CTRL_C)
    await terminal.until(/\^C[\s\S]*alpha> /)
    terminal.write(CTRL_D)
    await terminal.until(/ended with 0[\s\S]* icanon/)
  })

  itNeeds('terminal')('ignores keystrokes typed before a question', async () => {
    const node = await startNode({ name: 'alpha' })
    await node.put('k', 1)
    const command = `read -r first; "${process.execPath}" "${PROGRAM}" del --prefix k; echo "ended with $?"`
    const terminal = spawnOnTerminal(command, { HEARSAY_URL: node.url, SHELL: '/bin/sh' })
    terminal.write('first\ny\ny')
    await terminal.until(/y\/N/)
    terminal.write('\n')
    await terminal.until(/nothing was deleted\s+ended with 1/)
    expect(await node.has('k')).toBe(true)
  })
})

describe('a script', () => {
  it('runs each line, and ends with the exit code of the first failure', async () => {
    const { url } = await startNode()
    const stdin =
      "put a 'b c' # a comment\n\n# another\nget a\nget missing\nnothing\nput x -\nls --count\nexit\nget a\n"
    const { code, stdout, stderr } = await run(['repl', '--url', url], { stdin })
    expect({ code, stdout }).toEqual({ code: 1, stdout: '"b c"\n1\n' })
    expect(stderr).toMatch(
      /no such key: "missing"[\s\S]*no such verb: "nothing"[\s\S]*standard input contains the script/,
    )
    expect(await run(['repl', '--url', url], { stdin: 'get a' })).toMatchObject({ code: 0, stdout: '"b c"\n' })
    expect(await run(['repl', '--json'], { stdin: 'get "a' })).toMatchObject({ code: 2, stdout: '' })
    // A shell would remove the quotes and store [1].
    expect((await run(['repl'], { stdin: 'put a ["1"] # "' })).stderr).toContain(`JSON needs quotes: put a '["1"]' # "`)
    const right = `put a '["1"]' # {"x":1}\nput "b {" '{"x":1}'\nput c [1]\nget b {"x"}`
    expect((await run(['repl', '--url', url], { stdin: right })).stderr).toMatch(
      /^hearsay: ERR_USAGE: get takes .*\n.*\n$/,
    )
    expect(await run(['repl'], { stdin: 'repl' })).toMatchObject({ code: 2 })
  })

  it('lists the verbs in whole lines', async () => {
    const { stdout } = await run(['repl'], { stdin: 'help\n' })
    expect(stdout).toMatch(/^ {2}get KEY +Print the value of a key\.$/m)
    expect(stdout).toMatch(/^ {2}connect URL… +Switch to another node\.$/m)
    expect(stdout).not.toMatch(/…$/m)
  })

  it('accepts verbs in capitals, synonyms, and values that begin with a dash', async () => {
    const { url } = await startNode()
    const stdin = 'PUT offset -abc\nget offset\ndelete offset\nls --count\nconstructor\n'
    const { stdout, stderr } = await run(['repl', '--url', url], { stdin })
    expect(stdout).toBe('"-abc"\n0\n')
    expect(stderr).toContain('no such verb: "constructor"')
  })
})
