/** The parent's side of `node-child.ts`. */

import { RemoteModule } from '../support/remote-module.ts'
import type { Scope } from '../support/scope.ts'
import type * as NodeChild from './node-child.ts'

export type ChildNode = RemoteModule<typeof NodeChild>

/** Starts the process. Its node starts with the call `open`. */
export function childNode(scope: Scope, name: string, inside?: readonly string[]): ChildNode {
  return new RemoteModule(scope, name, new URL('./node-child.js', import.meta.url), inside)
}
