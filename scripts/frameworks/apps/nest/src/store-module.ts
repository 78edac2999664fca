/** Provides an embedded node, and closes it after the last request. */

import { Inject, Module } from '@nestjs/common'
import { createNode, type HearsayNode } from 'hearsay'

export const STORE = Symbol('store')
const options = {
  name: process.env.HEARSAY_NAME,
  dataDir: process.env.HEARSAY_DATA_DIR,
  listen: process.env.HEARSAY_LISTEN,
  seeds: process.env.HEARSAY_SEEDS?.split(',') ?? [],
  secret: process.env.HEARSAY_SECRET,
}

@Module({ providers: [{ provide: STORE, useFactory: () => createNode(options) }], exports: [STORE] })
export class StoreModule {
  @Inject(STORE) private readonly node!: HearsayNode

  onApplicationShutdown(): Promise<void> {
    return this.node.close()
  }
}
