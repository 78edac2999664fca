/**
 * Programs that were written against the types of the release compile against the current ones. The compiler checks this
 * when it builds the tests.
 */

import { expectTypeOf, it } from 'vitest'
import type * as keyv from '../../../src/adapters/keyv.ts'
import type * as level from '../../../src/adapters/level.ts'
import type * as client from '../../../src/client/index.ts'
import type * as node from '../../../src/index.ts'
import type * as released from './api.ts'

interface V {
  readonly port: number
}

/** The compiler compares the parameters of functions strictly, but not those of methods. */
type Functions<T> = { [K in keyof T]: T[K] extends (...args: infer P) => infer R ? (...args: P) => R : T[K] }

it('exports all functions and classes of the release, with results of the same types', () => {
  expectTypeOf<typeof node>().toExtend<typeof released.node>()
  expectTypeOf<typeof client>().toExtend<typeof released.client>()
  expectTypeOf<typeof level>().toExtend<typeof released.level>()
  expectTypeOf<typeof keyv>().toExtend<typeof released.keyv>()
})

it('accepts all arguments that the release accepts', () => {
  expectTypeOf<Functions<node.HearsayNode<V>>>().toExtend<Functions<released.node.HearsayNode<V>>>()
  expectTypeOf<Functions<client.Client<V>>>().toExtend<Functions<released.client.Client<V>>>()
  expectTypeOf<Functions<client.Admin>>().toExtend<Functions<released.client.Admin>>()
  expectTypeOf<Functions<keyv.KeyvHearsay>>().toExtend<Functions<released.keyv.KeyvHearsay>>()
  expectTypeOf<released.node.NodeOptions<V>>().toExtend<node.NodeOptions<V>>()
  expectTypeOf<released.client.ConnectOptions<V>>().toExtend<client.ConnectOptions<V>>()
  expectTypeOf<released.node.ErrorCode>().toExtend<node.ErrorCode>()
})

it('exports all types of the release by name, with their type arguments', () => {
  expectTypeOf<[node.HearsayError]>().toBeArray()
  expectTypeOf<[client.HearsayError]>().toBeArray()
})
