/** The laws of a store hold for a client of a real node. */

import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeAll, describe } from 'vitest'
import { createNode, type HearsayNode } from '../../src/node/create-node.ts'
import { QUIET, startClient } from '../support/nodes.ts'
import { deleteAll, type OpenStore, storeSuite } from '../support/store-suite.ts'

describe('a real node with a log, through the client', () => {
  let server: HearsayNode<unknown>

  beforeAll(async () => {
    const dataDir = await mkdtemp(join(tmpdir(), 'hearsay-'))
    server = await createNode({ ...QUIET, dataDir, fsync: 'never' })
    return async () => {
      await server.close()
      await rm(dataDir, { recursive: true })
    }
  })

  const open: OpenStore = async (codec) => {
    await deleteAll(server)
    return startClient(server.url, { codec })
  }
  storeSuite(open)
})
