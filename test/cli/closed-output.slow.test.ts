/** After its reader has gone, as with `| head`, a command finishes its work and keeps its exit code. Only listings stop. */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { freePorts } from '../../scripts/support/free-ports.ts'
import { Transcript } from '../../scripts/support/subprocess.ts'
import { Output, OutputGone } from '../../src/cli/io/output.ts'
import { closableOutput } from '../../src/cli/repl/closable-output.ts'
import { scratchFolder } from '../support/cleanup.ts'
import { startNode } from '../support/nodes.ts'
import { run } from './command.ts'
import { RECORDING } from './history-setup.ts'

const outputFails = Object.assign(new Error('write EPIPE'), { code: 'EPIPE' })

it.each([
  ['a shell', 'revert shop/ --since 1h --yes', ''],
  ['a script of repl', 'repl', 'revert shop/ --since 1h --yes\n'],
])('revert undoes all selected changes in %s', async (_, line, stdin) => {
  const node = await startNode(RECORDING)
  await node.batch(Array.from({ length: 1_200 }, (_, value) => ({ type: 'put', key: `shop/${value}`, value })))
  const { code } = await run([...line.split(' '), '--url', node.url], { outputFails, stdin })
  expect(await node.count('shop/')).toBe(0)
  expect(code).toBe(0)
})

it('diff still reports that nodes differ', async () => {
  const [a, b] = [await startNode(), await startNode({ name: 'b' })]
  await a.put('k', 1)
  expect(await run(['diff', a.url, b.url, '--settle', '0'], { outputFails })).toMatchObject({ code: 1 })
})

it('import still reports an invalid line', async () => {
  const { url } = await startNode()
  const stdin = '{"key":"a","value":1}\n{"key":"","value":2}\n'
  expect(await run(['import', '--json', '--url', url], { outputFails, stdin })).toMatchObject({ code: 2 })
})

it('sim writes its files', async () => {
  const report = join(scratchFolder(), 'run.html')
  await run(['sim', 'replay', '3', '--seconds', '1', '--nodes', '2', '--report', report], { outputFails })
  expect(existsSync(report)).toBe(true)
})

it('demo runs its script to the end', async () => {
  const [port] = await freePorts(1)
  const argv = ['demo', '--nodes', '1', '--dir', scratchFolder(), '--port', String(port)]
  expect(await run(argv, { outputFails, stdin: 'put a 1\nputt b 2\n' })).toMatchObject({ code: 2 })
})

it('watch ends', async () => {
  const { url } = await startNode()
  expect(await run(['watch', 'k', '--url', url], { outputFails })).toMatchObject({ code: 0 })
})

it('the output of the tour does not wait for a reader that has gone', async () => {
  const pipe = new Output(new Transcript().destroy(outputFails), false)
  const output = closableOutput(pipe, new AbortController().signal)
  await output.line('a step')
  await expect(output.finish()).resolves.toBeUndefined()
})

it('Ctrl-C at the prompt ends a verb at its next line', async () => {
  const output = closableOutput(new Output(new Transcript(), false), AbortSignal.abort())
  await expect(output.report('reverted a')).rejects.toThrow(OutputGone)
})
