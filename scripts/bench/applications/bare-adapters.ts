/** Sessions and rate limits of Express in the store of `bare-node.ts`. */

import session from 'express-session'
import type { BareCall } from './bare-node.ts'
import type { WebStores } from './web-server.ts'
import { TTL_MS } from './workloads.ts'

type Done = (error?: unknown, data?: session.SessionData | null) => void

export function bareWebStores(call: BareCall): WebStores {
  const limits = {
    increment: async (key: string) => ({
      totalHits: Number(await call('add', key)),
      resetTime: new Date(Date.now() + TTL_MS),
    }),
    decrement: unused,
    resetKey: unused,
  }
  return { limits, sessions: () => new BareSessions(call) }
}

class BareSessions extends session.Store {
  readonly destroy: () => void = unused
  readonly #call: BareCall

  constructor(call: BareCall) {
    super()
    this.#call = call
  }

  get(id: string, done: Done): void {
    this.#call('get', id).then((text) => done(null, JSON.parse(text || 'null')), done)
  }

  set(id: string, data: session.SessionData, done: Done): void {
    this.#call('put', id, JSON.stringify(data)).then(() => done(), done)
  }

  override touch(id: string, _data: session.SessionData, done: Done): void {
    this.#call('touch', id).then(() => done(), done)
  }
}

function unused(): never {
  throw new Error('the benchmark does not make this call')
}
