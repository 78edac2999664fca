/** A caller can wait for the output of a child process, and learns of its end in every case. */

import { describe, expect, it } from 'vitest'
import { Subprocess, type SubprocessOptions } from '../../scripts/support/subprocess.ts'
import { itNeeds } from '../support/system.ts'

function startNode(script: string, options?: SubprocessOptions): Subprocess {
  return new Subprocess(process.execPath, ['-e', script], options)
}

describe('a subprocess', () => {
  it('lets a caller wait for a line, and reports how it ended', async () => {
    const program = startNode(
      "console.log('port 7070'); process.stdin.on('data', (text) => process.exit(Number(text)))",
    )
    expect((await program.until(/port (\d+)/))[1]).toBe('7070')
    expect(program.end).toBeUndefined()
    program.write('3')
    expect(await program.ended).toEqual({ code: 3, signal: null })
    expect(program.end).toBe('exit code 3')
  })

  it('ends the wait for a missing line with an error that quotes the output', async () => {
    const program = startNode("console.error('no room'); process.exitCode = 1")
    await expect(program.until(/ready/)).rejects.toThrow(/ended \(exit code 1\) before it printed \/ready\/:\nno room/)
  })

  it('ends at once if the program does not exist', async () => {
    const program = new Subprocess('/no/such/program', [])
    expect(await program.ended).toEqual({ code: null, signal: null })
    expect(program.end).toContain('ENOENT')
    expect(await program.kill()).toEqual({ code: null, signal: null })
  })

  itNeeds('signals')('is killed if it does not stop in time, even while it is paused', async () => {
    const program = startNode("process.on('SIGTERM', () => {}); setInterval(() => {}, 1_000); console.log('up')")
    await program.until(/up/)
    program.pause()
    expect(await program.stop(10)).toEqual({ code: null, signal: 'SIGKILL' })
  })

  it('merges both outputs on request', async () => {
    const program = startNode("console.log('out'); console.error('err')", { mergesOutput: true })
    await program.ended
    expect(program.stdout.text.split('\n').toSorted()).toEqual(['', 'err', 'out'])
  })
})
