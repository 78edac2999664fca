/** What the quick and the slow tests of `http-routes` share. */

import { bytes } from '../../src/client/codecs/codec.ts'
import type { HearsayNode, NodeOptions } from '../../src/node/create-node.ts'
import { startNode } from '../support/nodes.ts'

export const SECRET = 'S'.repeat(40)

export const aNode = (options: NodeOptions<Uint8Array> = {}) => startNode({ codec: bytes, ...options })

/** A function that asks the node, as `ask('kv/a', { method: 'PUT', body: '1' })`. */
export function askOf({ url }: Pick<HearsayNode, 'url'>): (path: string, init?: RequestInit) => Promise<Response> {
  return (path, init) => fetch(`${url.replace('ws:', 'http:')}/${path}`, init)
}
