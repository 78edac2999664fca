/** Sizes and addresses are given in the same way to every verb. */

import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { resolveFlags } from '../../src/cli/command/flags.ts'
import { envName } from '../../src/node/setting-names.ts'
import { newFolder } from '../platform/folders.ts'
import { ends, run, startNode, VERBS } from './command.ts'
import { env, node, url, useNode } from './fresh-node.ts'

const SIZES = VERBS.flatMap(({ flags }) => Object.entries(flags)).filter(([name]) => /bytes|size/i.test(name))

it.each(SIZES)('%s accepts a unit', (name, flag) => {
  const mebibytes = Math.ceil((flag.least || 1) / 2 ** 20)
  expect(resolveFlags({ [name]: flag }, {}, { [envName(name)]: `${mebibytes}MiB` })[name]).toBe(mebibytes * 2 ** 20)
})

describe('with HEARSAY_URL', () => {
  useNode()

  it('bench refuses a size below its minimum', async () => {
    expect(await run(['bench', '--value-bytes', '1B'], { env })).toEqual(ends(2, '--value-bytes must be at least 2'))
  })

  it('backup needs only a file', async () => {
    expect((await run(['backup', join(newFolder(), 'file')], { env })).stdout).toMatch(/^backed up a \(\d+ keys?\) to /)
  })

  it('backup does not mistake a source for the file', async () => {
    for (const source of [url, new URL(url).host, newFolder()])
      expect(await run(['backup', source], { env })).toEqual(ends(2, 'backup needs a FILE'))
  })

  it('diff does not compare that node with itself', async () => {
    expect(await run(['diff', url], { env })).toEqual(ends(2, 'diff needs two nodes'))
  })

  it('diff needs only the other node', async () => {
    const other = await startNode({ name: 'b' })
    await node.put('k', 1)
    expect((await run(['diff', other.url, '--settle', '0'], { env })).stdout).toMatch(/^only in A +k$/m)
  })

  it('an operand overrides the variable, but not the flag', async () => {
    const other = await startNode({ name: 'b' })
    const argv = ['backup', other.url, join(newFolder(), 'file')]
    expect(await run([...argv, '--url', url])).toEqual(ends(2, 'not both'))
    expect((await run(argv, { env })).stdout).toContain(other.url)
  })
})
