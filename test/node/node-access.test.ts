/** The files with the secrets and the certificate of a node. No change of a file opens a closed node. */

import { renameSync, symlinkSync, unlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { Secret } from '../../src/access/secret.ts'
import type { Logger } from '../../src/core/ports.ts'
import { type AccessOptions, NodeAccess } from '../../src/node/node-access.ts'
import { newFolder } from '../platform/folders.ts'
import { itNeeds } from '../support/system.ts'
import { VirtualTime } from '../support/virtual-time.ts'
import { INTERMEDIATE, LOCALHOST, OTHER } from '../transport/certificates.ts'

const S = 'S'.repeat(40)
const T = 'T'.repeat(40)
const NONE: AccessOptions = { secret: undefined, secretFile: undefined, tlsCert: undefined, tlsKey: undefined }

class Fixture {
  readonly folder: string = newFolder()
  readonly time = new VirtualTime()
  readonly lines: string[] = []
  readonly #logger: Logger

  constructor() {
    const log = (fields: object, text: string): void => void this.lines.push(`${text} ${JSON.stringify(fields)}`)
    this.#logger = { debug: log, info: log, warn: log, error: log }
  }

  write(name: string, text: string | Uint8Array): string {
    const path = join(this.folder, name)
    writeFileSync(path, text)
    return path
  }

  async open(options: Partial<AccessOptions>): Promise<NodeAccess> {
    const access = await NodeAccess.open({ ...NONE, ...options }, this.time, this.#logger)
    onTestFinished(() => access.close())
    return access
  }

  /** Lets the node look at its files until it has logged a further line. */
  async change(): Promise<string> {
    const before = this.lines.length
    while (this.lines.length === before) {
      this.time.step()
      await new Promise((resolve) => setImmediate(resolve))
    }
    return this.lines.at(-1) ?? ''
  }
}

describe('the secret file', () => {
  const idsOf = (access: NodeAccess): readonly string[] => access.secrets().all.map(({ id }) => id)
  const [s, t] = [new Secret(S).id, new Secret(T).id]

  it('is read again after an editor, a tool or a person has changed it', async () => {
    const fixture = new Fixture()
    const secretFile = fixture.write('secret', `\ufeff${S}\r\n`)
    const access = await fixture.open({ secretFile })
    expect(idsOf(access)).toEqual([s])
    fixture.write('secret', Buffer.from(`\ufeff${S}\r\n${T}\r\n`, 'utf16le'))
    await fixture.change()
    expect(idsOf(access)).toEqual([s, t])
    renameSync(fixture.write('new', T), secretFile)
    await fixture.change()
    expect(idsOf(access)).toEqual([t])
  })

  it('loses a secret that is commented out', async () => {
    const fixture = new Fixture()
    const access = await fixture.open({ secretFile: fixture.write('secret', `${S}\n${T}\n`) })
    fixture.write('secret', `${S}\n# ${T}\n`)
    await fixture.change()
    expect(idsOf(access)).toEqual([s])
  })

  itNeeds('symlinks')('is read again after a symbolic link has replaced it', async () => {
    const fixture = new Fixture()
    const secretFile = fixture.write('secret', T)
    const access = await fixture.open({ secretFile })
    unlinkSync(secretFile)
    symlinkSync(fixture.write('other', S), secretFile)
    await fixture.change()
    expect(idsOf(access)).toEqual([s])
  })

  it('notifies its subscribers of each change, once the new secrets are in use', async () => {
    const fixture = new Fixture()
    const access = await fixture.open({ secretFile: fixture.write('secret', `${S} ${T}`) })
    const seen: (readonly string[])[] = []
    const [end] = [0, 1].map(() => access.subscribe(() => void seen.push(idsOf(access))))
    fixture.write('secret', T)
    await fixture.change()
    end?.()
    fixture.write('secret', S)
    await fixture.change()
    expect(seen).toEqual([[t], [t], [s]])
  })

  it('changes nothing while it is empty, broken or gone', async () => {
    const fixture = new Fixture()
    const secretFile = fixture.write('secret', S)
    const access = await fixture.open({ secretFile })
    for (const break_ of [
      () => fixture.write('secret', ''),
      () => fixture.write('secret', 'short\nnone'),
      () => unlinkSync(secretFile),
    ]) {
      break_()
      expect(await fixture.change()).toMatch(/keeps the old one .*secretFile/)
      expect(idsOf(access)).toEqual([s])
      expect(access.secrets().acceptsNone).toBe(false)
    }
    expect(fixture.lines.join()).not.toContain('short')
  })

  it('is reported as rejected until it is usable again', async () => {
    const fixture = new Fixture()
    const access = await fixture.open({ secretFile: fixture.write('secret', `${S}\n${T}\n`) })
    expect(access.rejectedFiles).toBeUndefined()
    fixture.write('secret', `${S}\n// ${T}\n`)
    await fixture.change()
    expect(access.rejectedFiles).toEqual([{ file: 'secret file', reason: expect.stringContaining('secret 2 must') }])
    expect(JSON.stringify(access.rejectedFiles)).not.toContain(T)
    fixture.write('secret', `${S}\n${T}\n`)
    await fixture.change()
    expect(access.rejectedFiles).toBeUndefined()
  })

  it('must hold a secret at the start, and excludes the option `secret`', async () => {
    const fixture = new Fixture()
    const secretFile = fixture.write('secret', '\n')
    const refused = (message: RegExp): unknown => ({
      code: 'ERR_INVALID_ARGUMENT',
      message: expect.stringMatching(message),
    })
    await expect(fixture.open({ secretFile })).rejects.toMatchObject(refused(/^secretFile holds no secret/) as object)
    await expect(fixture.open({ secretFile: fixture.folder })).rejects.toMatchObject(refused(/EISDIR/) as object)
    await expect(fixture.open({ secretFile, secret: S })).rejects.toMatchObject(refused(/not both/) as object)
    expect(fixture.time.armed).toBe(0)
  })
})

it('accepts a renewed certificate only together with its key', async () => {
  const fixture = new Fixture()
  const tlsCert = fixture.write('cert', LOCALHOST.cert)
  const tlsKey = fixture.write('key', LOCALHOST.key)
  const access = await fixture.open({ tlsCert, tlsKey })
  const first = access.certificate
  expect(new Date(access.certificateEndMs ?? 0).getUTCFullYear()).toBe(2126)
  fixture.write('cert', OTHER.cert)
  expect(await fixture.change()).toContain('the key belongs to another certificate')
  expect(access.certificate).toBe(first)
  expect(access.rejectedFiles).toMatchObject([{ file: 'certificate' }])
  fixture.write('key', OTHER.key)
  await fixture.change()
  expect(access.certificate?.pem).toContain(OTHER.cert)
  expect(access.rejectedFiles).toBeUndefined()
})

it('reports the earliest expiry of a certificate chain', async () => {
  const fixture = new Fixture()
  const tlsCert = fixture.write('cert', `${LOCALHOST.cert}\n${INTERMEDIATE}`)
  const access = await fixture.open({ tlsCert, tlsKey: fixture.write('key', LOCALHOST.key) })
  expect(new Date(access.certificateEndMs ?? 0).getUTCFullYear()).toBe(2026)
})
