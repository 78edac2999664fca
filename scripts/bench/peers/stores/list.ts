/** The stores by their names in `--stores`. */

import type { Store } from '../store.ts'
import { etcd } from './etcd.ts'
import { client, embedded } from './hearsay.ts'
import { nats } from './nats.ts'
import { valkey } from './valkey.ts'

export type StoreName = 'embedded' | 'client' | 'etcd' | 'nats' | 'valkey'

export const STORES: Readonly<Record<StoreName, Store>> = { embedded, client, etcd, nats, valkey }
export const STORE_NAMES = Object.keys(STORES) as readonly StoreName[]
