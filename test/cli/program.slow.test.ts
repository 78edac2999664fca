/**
 * The program as a separate process: it ends in time after signals, broken pipes and errors, and loses no acknowledged
 * write.
 */

import { once } from 'node:events'
import { createServer } from 'node:net'
import { expect, it } from 'vitest'
import { describeTogether, scratchFolder } from '../support/cleanup.ts'
import { listen } from '../support/nodes.ts'
import { PROGRAM, spawnHearsay, spawnProgram } from '../support/programs.ts'
import { itNeeds } from '../support/system.ts'
import { run, startNode } from './command.ts'

const records = (n: number): string => Array.from({ length: n }, (_, i) => `{"key":"k${i}","value":${i}}\n`).join('')

describeTogether('the program', () => {
  itNeeds('signals')(
    'serves without a terminal or a reader of its output, and writes everything before it ends on SIGTERM',
    async () => {
      const dataDir = scratchFolder()
      const flags = ['--data-dir', dataDir, '--listen', '127.0.0.1:0', '--name', 'a', '--fsync', 'never']
      const serve = spawnHearsay(['serve', ...flags, '--log-format', 'json'])
      serve.child.stdout?.destroy()
      const [, url = ''] = await serve.stderr.until(/"url":"(ws:[^"]+)".*ready/)
      serve.child.kill('SIGHUP')
      expect(await run(['import', '--url', url], { stdin: records(600) })).toMatchObject({ code: 0 })
      serve.child.kill('SIGTERM')
      expect(await serve.ended).toEqual({ code: 0, signal: null })
      expect(serve.stderr.text).toContain('The node has stopped')
      expect((await startNode({ dataDir })).status().keys).toBe(600)
    },
  )

  itNeeds('shell')('shows English help in any locale, even if its working directory was deleted', async () => {
    const script = 'mkdir gone && cd gone && rmdir ../gone && exec "$0" "$1" get --help'
    const env = { PATH: process.env.PATH, LC_ALL: 'de_DE.UTF-8' }
    const help = spawnProgram('sh', ['-c', script, process.execPath, PROGRAM], { cwd: scratchFolder(), env })
    expect(await help.ended).toEqual({ code: 0, signal: null })
    expect(help.stdout.text).toContain('[default: json]')
  })

  it('ends silently if the reader closes its output', async () => {
    const node = await startNode()
    // The output is far more than a pipe holds.
    await node.batch(Array.from({ length: 1_000 }, (_, i) => ({ type: 'put', key: `${i}`, value: 'x'.repeat(1_000) })))
    const ls = spawnHearsay(['ls', '--values', '--url', node.url])
    await ls.stdout.until(/\n/)
    ls.child.stdout?.destroy()
    expect(await ls.ended).toEqual({ code: 0, signal: null })
    expect(ls.stderr.text).toBe('')
  })

  itNeeds('signals')('exits immediately after a signal that no verb handles', async () => {
    const silent = createServer()
    const get = spawnHearsay(['get', 'k', '--url', await listen(silent)])
    await once(silent, 'connection')
    get.child.kill('SIGINT')
    expect(await get.ended).toEqual({ code: 130, signal: null })
    expect(get.stderr.text).toBe('')
  })

  itNeeds('signals')('stores the lines that a stopped import has read, and shows where to continue', async () => {
    const node = await startNode()
    const load = spawnHearsay(['import', '--url', node.url])
    const seen = node.watch({ key: 'k499' })
    // A batch has 500 records, so the others wait.
    load.write(records(650))
    for await (const event of seen) if (event.type === 'put') break
    load.child.kill('SIGINT')
    expect(await load.ended).toEqual({ code: 130, signal: null })
    expect(load.stderr.text).toMatch(/^imported (\d+) records; continue with --from-line \d+\n$/)
    const [, imported] = /^imported (\d+) records/.exec(load.stderr.text) ?? []
    expect(node.status().keys).toBe(Number(imported))
    expect(load.stderr.text).toContain(`--from-line ${Number(imported) + 1}\n`)
  })
})
