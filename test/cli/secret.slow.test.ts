/** A running command follows the changes of its secret file. */

import { writeFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { Secret } from '../../src/access/secret.ts'
import { start, startNode } from './command.ts'
import { S, secretFile, T } from './secret-setup.ts'

it('a running command follows a rotation of its secret file', async () => {
  const path = secretFile(S)
  const node = await startNode({ secretFile: path })
  const watch = start(['watch', 'motd', '--url', node.url, '--secret-file', path])
  await watch.stdout.until(/ready\n/)
  writeFileSync(path, T)
  await expect.poll(() => JSON.stringify(node.status()), { timeout: 30_000 }).toContain(new Secret(T).id)
  await node.put('motd', 'rotated')
  await Promise.race([watch.stdout.until(/rotated/), watch.ended])
  watch.stop()
  expect((await watch.ended).stdout).toContain('rotated')
})
