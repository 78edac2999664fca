/** Operations that remember their store, so that one batch can span sub-stores with different prefixes and codecs. */

import { invalidArgument } from '../../core/errors.ts'
import type { KeyPrefix } from '../calls/key-prefix.ts'
import type { Codec } from '../codecs/codec.ts'
import type { BatchOperation, PortableOperation } from './store-options.ts'

/** How a store maps its keys and values to those of the node. */
export interface KeySpace<V = unknown> {
  readonly keys: KeyPrefix
  readonly codec: Codec<V>
  /** The same object for a client or node and all its sub-stores. */
  readonly root: object
  checkOpen(): void
}

/** It has neither `type` nor `key`, so a batch refuses a copy, which would otherwise write to the wrong store. */
export class BoundOperation implements PortableOperation {
  readonly operation: BatchOperation
  readonly #space: KeySpace

  constructor(operation: BatchOperation, space: KeySpace) {
    this.operation = operation
    this.#space = space
  }

  /** A custom tag prevents Vue from wrapping the object in a proxy, which could not access private fields. */
  get [Symbol.toStringTag](): 'HearsayOperation' {
    return 'HearsayOperation'
  }

  /** For traces and reports. The key is not validated yet. */
  get fullKey(): string {
    return this.#space.keys.prefix + this.operation?.key
  }

  /** Throws `ERR_CLOSED`, or `ERR_INVALID_ARGUMENT` if `batchSpace` belongs to another client or node. */
  spaceIn(batchSpace: KeySpace): KeySpace {
    if (this.#space.root !== batchSpace.root)
      throw invalidArgument('all operations of a batch must come from one client or node, or from its sub-stores')
    this.#space.checkOpen()
    return this.#space
  }
}

/** The key of an operation as the node knows it. Accepts invalid operations. */
export function fullKeyOf(storePrefix: string, operation: unknown): string | undefined {
  if (operation instanceof BoundOperation) return operation.fullKey
  const { key } = Object(operation)
  return typeof key === 'string' ? storePrefix + key : undefined
}
