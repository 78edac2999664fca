/** A put without options. It is a class because V8 pretenures object literals (see `core/model/entry.ts`). */

import type { Put } from '../../core/model/write-request.ts'

export class ValueChange implements Put {
  readonly kind = 'put'
  readonly key: string
  readonly value: Uint8Array

  constructor(key: string, value: Uint8Array) {
    this.key = key
    this.value = value
  }
}
