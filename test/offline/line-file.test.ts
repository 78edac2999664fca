/** A file of lines stays usable if the system refuses to replace it, as Windows does while a program reads it. */

import { expect, it } from 'vitest'
import type { Disk } from '../../src/core/ports.ts'
import { LineFile } from '../../src/offline/storage/line-file.ts'
import { openFolder } from '../../src/platform/disk.ts'
import { atEnd, scratchFolder } from '../support/cleanup.ts'
import { call } from '../support/disk-suite.ts'

it('appends to its previous content after a failed rename', async () => {
  const disk = await openFolder(scratchFolder())
  atEnd(() => call((done) => disk.close(done)))
  const refusing: Disk = { ...disk, rename: (_, __, done) => done(Object.assign(new Error(), { code: 'EPERM' })) }
  const file = await LineFile.open(refusing, 'lines')
  await file.append([{ n: 1 }])
  await expect(file.replace([{ n: 2 }])).rejects.toMatchObject({ code: 'EPERM' })
  await file.append([{ n: 3 }])
  await file.close()
  const lines: unknown[] = []
  const again = await LineFile.open(disk, 'lines')
  for await (const line of again.read()) lines.push(line)
  await again.close()
  expect(lines).toEqual([{ n: 1 }, { n: 3 }])
})
