/** The client example of the README prints what the README shows, while its commands are typed at the prompt of the demo. */

import { expect, it } from 'vitest'
import { freePorts } from '../scripts/support/free-ports.ts'
import { README } from './readme-setup.ts'
import { atEnd, scratchFolder } from './support/cleanup.ts'
import { ROOT } from './support/doc-page.ts'
import { eventually } from './support/nodes.ts'
import { spawnHearsay, spawnProgram } from './support/programs.ts'

const STOP_WAIT_MS = 15_000

it('the client example of the README follows a flag through a partition', async () => {
  const [example = ''] = README.blocks('javascript')
  const [session = ''] = README.blocks('text')
  const [, ...rows] = session.trimEnd().split('\n')
  expect(rows.length).toBeGreaterThan(3)

  const [port] = await freePorts(1)
  const demo = spawnHearsay(['demo', '--dir', scratchFolder(), '--port', String(port)])
  atEnd(() => demo.stop(STOP_WAIT_MS))
  const [, url = ''] = await demo.until(/n1 +(ws:\S+)/)
  await demo.until(/From another terminal/)
  const source = example.replace('ws://127.0.0.1:7070', url)
  const program = spawnProgram(process.execPath, ['--input-type=module', '--eval', source], { cwd: ROOT })
  const printed = (): string[] => program.stdout.text.split('\n').slice(0, -1)
  await program.until(/\n/)

  for (const [at, row] of rows.entries()) {
    const [command, expected] = row.split(/ {2,}/)
    // The prompt refuses the unknown verb once the command has finished.
    demo.write(`${command}\nmark${at}\n`)
    await eventually(() => (demo.stdout.text + demo.stderr.text).includes(`no such verb: "mark${at}"`))
    // One line may have been on its way before the command.
    const linesBefore = printed().length + 1
    await eventually(() => printed().slice(linesBefore).at(-1) === expected)
  }
  expect([...new Set(printed())]).toEqual(['none', 'red', 'green'])
})
