/** No node is open by accident: without any secret setting, it stays on loopback, and off a folder that had a secret. */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { refuseIfExposed } from '../../src/node/exposure.ts'
import { scratchFolder } from '../support/cleanup.ts'
import { startNode } from '../support/nodes.ts'

const SECRET = 's'.repeat(32)
const REFUSED = { code: 'ERR_INVALID_ARGUMENT', message: expect.stringContaining('HEARSAY_SECRET=none') }

describe.each(['listen', 'resp'])('without a secret, %s', (option) => {
  const check = (host: string, secret?: string) =>
    refuseIfExposed({ listen: '127.0.0.1:0', resp: undefined, secretFile: undefined, [option]: `${host}:0`, secret })

  it.each(['', '0.0.0.0', '[::]', '[0::0]', '10.0.0.5', '[::ffff:10.0.0.5]', '[fe80::1%eth0]', '128.0.0.1'])(
    'is refused at %j',
    (host) => expect(check(host)).rejects.toMatchObject(REFUSED),
  )

  it.each(['127.0.0.1', '127.0.1.1', 'localhost', '[::1]', '[0:0:0:0:0:0:0:1]', '[::ffff:127.0.0.1]'])(
    'is accepted at %s',
    (host) => expect(check(host)).resolves.toBeUndefined(),
  )

  it.each(['none', SECRET])('is accepted everywhere with the setting %s', (secret) =>
    expect(check('', secret)).resolves.toBeUndefined(),
  )

  it('is refused before the node creates its folder', async () => {
    const dataDir = join(scratchFolder(), 'data')
    await expect(startNode({ [option]: ':0', dataDir })).rejects.toMatchObject(REFUSED)
    expect(existsSync(dataDir)).toBe(false)
  })
})

describe('a folder that was last used with a secret', () => {
  async function usedWith(...secrets: readonly string[]): Promise<string> {
    const dataDir = scratchFolder()
    for (const secret of secrets) {
      const node = await startNode({ dataDir, secret })
      await node.put('k', 'private')
      await node.close()
    }
    return dataDir
  }

  it('is refused without one, also at a second try', async () => {
    const dataDir = await usedWith(SECRET)
    await expect(startNode({ dataDir })).rejects.toMatchObject(REFUSED)
    await expect(startNode({ dataDir })).rejects.toMatchObject(REFUSED)
  })

  it.each([SECRET, 'none'])('opens with %s after such a refusal', async (secret) => {
    const dataDir = await usedWith(SECRET)
    await expect(startNode({ dataDir })).rejects.toThrow()
    expect(await (await startNode({ dataDir, secret })).get('k')).toBe('private')
  })

  it('needs no setting once it was opened on purpose', async () => {
    const dataDir = await usedWith(SECRET, 'none')
    expect(await (await startNode({ dataDir })).get('k')).toBe('private')
  })
})
