/**
 * Commands start and stop other programs correctly on Windows and macOS. On Linux these tests run against an imitation
 * of those systems.
 */

import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { freePorts } from '../../scripts/support/free-ports.ts'
import type { Subprocess } from '../../scripts/support/subprocess.ts'
import { batchCommandLine } from '../../src/cli/elect/windows-spawn.ts'
import { splitLine, WINDOWS_ESCAPES } from '../../src/cli/terminal/shell-words.ts'
import { quoteWord } from '../../src/diagnosis/advised-commands.ts'
import { atEnd, scratchFolder } from '../support/cleanup.ts'
import { eventually, startVoter } from '../support/nodes.ts'
import { PROGRAM, spawnOnTerminal, spawnProgram } from '../support/programs.ts'
import { flagsLike, IS_WINDOWS, itLike, itNeeds } from '../support/system.ts'

/** Stand-ins on Linux for two programs of Windows. */
const TOOLS: Readonly<Record<string, string>> = {
  taskkill: '[ "$1 $3 $4" = "/PID /T /F" ] && kill -9 $(cat /proc/$2/task/$2/children) $2',
  'cmd.exe': 'printf "%s\\n" "$*"',
}

/** The folder `bin` within `cwd` comes first on the PATH. */
function startOnWindows(cwd: string, words: readonly string[], tools: typeof TOOLS = TOOLS): Subprocess {
  const bin = join(cwd, 'bin')
  mkdirSync(bin, { recursive: true })
  for (const [name, script] of IS_WINDOWS ? [] : Object.entries(tools))
    writeFileSync(join(bin, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 })
  const env = { PATH: `${bin}${delimiter}${process.env.PATH}`, NODE_OPTIONS: flagsLike('win32').join(' ') }
  return spawnProgram(process.execPath, [PROGRAM, ...words], { cwd, env })
}

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0)
    return IS_WINDOWS || !/\) Z /.test(readFileSync(`/proc/${pid}/stat`, 'utf8'))
  } catch {
    return false
  }
}

describe('elect on Windows', () => {
  /** A program whose child would outlive it, as behind a shell. It prints the pid of that child. */
  const PARENT = `
    const job = child_process.spawn(process.execPath, ['-e', 'setTimeout(() => {}, 200_000)'], { detached: true, stdio: 'ignore' })
    console.log(job.pid)`

  /** Runs `PARENT` under a lease that then cannot be renewed. */
  async function loseLease(tools: typeof TOOLS): Promise<{ elect: Subprocess; jobPid: number }> {
    const node = await startVoter()
    const words = ['elect', 'job', '--lease', '4s', '--url', node.url, '--', process.execPath, '-e', PARENT]
    const elect = startOnWindows(scratchFolder(), words, tools)
    const jobPid = Number((await elect.until(/\d+(?=\n)/))[0])
    atEnd(async () => {
      if (isAlive(jobPid)) process.kill(jobPid, 'SIGKILL')
      await eventually(() => !isAlive(jobPid))
    })
    await node.close()
    await elect.until(/cannot be renewed[\s\S]*waiting for the lease/, elect.stderr)
    return { elect, jobPid }
  }

  itLike('win32', 'noWine')('ends the children of the command when the lease is lost', async () => {
    const { elect, jobPid } = await loseLease(TOOLS)
    expect(elect.stderr.text).not.toContain('taskkill')
    expect(isAlive(jobPid)).toBe(false)
  })

  itNeeds('linux')('ends the first process and warns if taskkill fails', async () => {
    const { elect } = await loseLease({ taskkill: 'echo Access is denied. >&2; exit 1' })
    expect(elect.stderr.text).toContain('may still run, because taskkill failed: Access is denied.')
  })

  itNeeds('linux')('finds a batch file on the PATH, and gives it to cmd.exe', async () => {
    const { url } = await startVoter()
    const folder = scratchFolder()
    mkdirSync(join(folder, 'bin'))
    for (const name of ['npm', 'npm.cmd']) writeFileSync(join(folder, 'bin', name), '')
    const elect = startOnWindows(folder, ['elect', 'job', '--url', url, '--', 'npm', 'run', 'a b'])
    expect(await elect.ended).toMatchObject({ code: 0 })
    expect(elect.stdout.text).toBe(`/d /v:off /s /c "${batchCommandLine([join(folder, 'bin/npm.cmd')])} run "a b""\n`)
  })

  itNeeds('windows', 'noWine')(
    'passes arguments through a batch file unchanged, and ends with its exit code',
    async () => {
      const { url } = await startVoter()
      const folder = join(scratchFolder(), 'with space')
      mkdirSync(join(folder, 'bin'), { recursive: true })
      writeFileSync(join(folder, 'job.js'), 'console.log(JSON.stringify(process.argv.slice(2))); process.exitCode = 7')
      writeFileSync(join(folder, 'bin/job.cmd'), `@"${process.execPath}" job.js %*\r\n`)
      const words = ['plain', 'a b', '', 'a&b|c', '<a>', '^', '!a!', 'C:\\a b\\', 'say "hi" & go', '100%']
      const elect = startOnWindows(folder, ['elect', 'job', '--url', url, '--', join('bin', 'job'), ...words])
      const { code } = await elect.ended
      expect(elect.stdout.text.trim()).toEqual(JSON.stringify(words))
      expect(code).toBe(7)
    },
  )

  it.each([
    ['C:\\tools\\npm.cmd', 'C:\\tools\\npm.cmd'],
    ['', '""'],
    ['a&b', '"a&b"'],
    ['a=b,c', '"a=b,c"'],
    ['a"&b', '"a""&b"'],
    ['a\\"', '"a\\\\"""'],
    ['C:\\a b\\', '"C:\\a b\\\\"'],
    ['%PATH%', '"%LITERAL_PERCENT_SIGN%PATH%LITERAL_PERCENT_SIGN%"'],
  ])('quotes %j for a batch file', (word, quoted) => {
    expect(batchCommandLine([word])).toBe(quoted)
  })

  it('refuses a line break in an argument of a batch file', () => {
    expect(() => batchCommandLine(['a\nb'])).toThrow('line break')
  })
})

describe('the demo on Windows', () => {
  async function startDemo(): Promise<{ demo: Subprocess; hasNodeStopped(): boolean }> {
    const folder = scratchFolder()
    const [port] = await freePorts(1)
    const demo = startOnWindows(folder, ['demo', '--nodes', '1', '--port', `${port}`, '--dir', 'demo'])
    await demo.until(/From another terminal/)
    const pid = Number((await demo.until(/pid (\d+)/))[1])
    // A killed node leaves its lock.
    return { demo, hasNodeStopped: () => !isAlive(pid) && !existsSync(join(folder, 'demo/n1/LOCK')) }
  }

  itLike('win32')('shuts its nodes down cleanly', async () => {
    const { demo, hasNodeStopped } = await startDemo()
    demo.write('quit\n')
    await demo.ended
    expect(hasNodeStopped()).toBe(true)
  })

  itLike('win32')('leaves no node behind when it is killed, not even a suspended one', async () => {
    const { demo, hasNodeStopped } = await startDemo()
    demo.write('pause n1 60\n')
    await demo.until(/n1 is suspended/)
    await demo.kill()
    await eventually(hasNodeStopped)
  })
})

describe('the prompt on Windows', () => {
  it.each(['C:\\data\\new.csv', '\\\\server\\share\\a', '..\\a\\'])('keeps the backslashes of %s', (path) => {
    expect(splitLine(`import ${path} --json`, WINDOWS_ESCAPES).words).toEqual(['import', path, '--json'])
  })

  it('reads quoted words', () => {
    const line = `"\\\\server\\a b" "{\\"a\\":1}" ${quoteWord("it's a\\b")}`
    expect(splitLine(line, WINDOWS_ESCAPES).words).toEqual(['\\\\server\\a b', '{"a":1}', "it's a\\b"])
  })
})

itNeeds('linux', 'terminal')('elect on macOS lets its command read from the terminal', async () => {
  const { url } = await startVoter()
  const job = `sh -c 'printf password:; read -r word </dev/tty; echo got $word'`
  const env = { HEARSAY_URL: url, NODE_OPTIONS: flagsLike('darwin').join(' ') }
  const terminal = spawnOnTerminal(`"${process.execPath}" "${PROGRAM}" elect job -- ${job}`, env)
  await terminal.until(/password:/)
  terminal.write('secret\n')
  await terminal.until(/got secret/)
})
