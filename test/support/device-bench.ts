/** A node and a folder for each test of devices. The tests run at the same time, since they mostly wait for their node. */

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Client } from '../../src/client/client.ts'
import { connect } from '../../src/client/connect.ts'
import { createNode, type HearsayNode } from '../../src/node/create-node.ts'
import { type OfflineMirror, type OfflineOptions, offline } from '../../src/offline/index.ts'
import { itNeeds, type NeedName } from './system.ts'

export const NOWHERE = 'ws://127.0.0.1:1'

interface Bench {
  readonly node: HearsayNode<unknown>
  readonly folder: string
  /** Opens an offline mirror of `notes/`, which stays open until `end`. */
  start(to: string | Client, more?: Partial<OfflineOptions>): OfflineMirror
  /** Like `start`, but waits until the mirror has loaded its local store. */
  device(to: string | Client, more?: Partial<OfflineOptions>): Promise<OfflineMirror>
  /** Closes the mirrors in the order in which they were opened. */
  end(): Promise<void>
}

/** `needs`: as for `itNeeds`. */
export function itOnDevice(name: string, run: (bench: Bench) => Promise<void>, needs: readonly NeedName[] = []): void {
  itNeeds(...needs).concurrent(name, async ({ onTestFinished }) => {
    const node = await createNode({ name: 'n1', listen: '127.0.0.1:0', logLevel: 'silent' })
    const folder = mkdtempSync(join(tmpdir(), 'hearsay-offline-'))
    const open: (() => Promise<void>)[] = []
    const start: Bench['start'] = (to, more) => {
      const client = typeof to === 'string' ? connect(to) : to
      const mirror = offline(client, { name: 'ada', prefix: 'notes/', folder, onError: () => {}, ...more })
      open.push(() => mirror.close().then(() => client.close()))
      return mirror
    }
    const end = async (): Promise<void> => {
      for (const close of open.splice(0)) await close()
    }
    onTestFinished(async () => {
      await end()
      await node.close()
      rmSync(folder, { recursive: true, force: true })
    })
    await run({ node, folder, start, device: (to, more) => start(to, more).ready, end })
  })
}
