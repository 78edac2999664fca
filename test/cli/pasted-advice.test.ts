/** The flags and commands in a message work when they are pasted, whatever characters their values have. */

import { chmodSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { checkSecretFiles } from '../../src/cli/doctor/machine.ts'
import { splitLine } from '../../src/cli/terminal/shell-words.ts'
import { newFolder } from '../platform/folders.ts'
import { itNeeds } from '../support/system.ts'
import { run, start, startNode } from './command.ts'

const wordsIn = (text: string, advice: RegExp) => splitLine(advice.exec(text)?.[0] ?? '').words

it.each(['Global Code', "Owner's id", '-id', 'Net, in $ (id', 'key, id'])(
  'the advised --text keeps the column %j as text',
  async (column) => {
    const node = await startNode()
    const stdin = `key,"${column}"\na,12.50\n`
    const { stderr } = await run(['import', '--url', node.url], { stdin })
    await run(['import', '--url', node.url, ...wordsIn(stderr, /--text.*(?= keeps)/)], { stdin })
    expect(await node.get('a')).toEqual({ [column]: '12.50' })
  },
)

it('the advised --prefix may begin with a dash', async () => {
  const node = await startNode()
  await node.put('-a b/1', 1)
  const watch = start(['watch', '--url', node.url, '--', '-a b/'])
  await expect.poll(() => watch.stderr.text).toContain('--prefix')
  watch.stop()
  const advised = wordsIn((await watch.ended).stderr, /--prefix.*/)
  await run(['del', '--yes', '--url', node.url, ...advised])
  expect(await node.has('-a b/1')).toBe(false)
})

itNeeds('modes')('the advised chmod names the secret file', () => {
  const secretFile = join(newFolder(), 'my secret')
  writeFileSync(secretFile, '')
  chmodSync(secretFile, 0o644)
  const [finding] = checkSecretFiles({ secretFile })
  expect(wordsIn(finding?.advice ?? '', /chmod.*/)).toEqual(['chmod', 'o-r', secretFile])
})

it('a terminal does not wrap an advised flag inside its quotes', async () => {
  const file = `${'all the keys '.repeat(10)}.json`
  const { stderr } = await run(['export', file, '--url', (await startNode()).url], { terminal: true })
  expect(wordsIn(stderr, /--out.*/)).toEqual(['--out', file])
})
