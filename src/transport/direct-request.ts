/**
 * Libraries such as global-agent, nock and msw replace `http.request` to give every request an agent of their own. Node.js
 * then ignores `createConnection`, which is how a link gets its TLS. ws has no option for another request function.
 */

import type { ClientRequestArgs } from 'node:http'
import { http } from './node-http.ts'

/** These libraries also replace `http.ClientRequest`, but not the class in the module that defines it. */
const { ClientRequest } = (process.getBuiltinModule('node:_http_client') as typeof http | undefined) ?? http

/** Runs the synchronous function `send` while `http.request` is that of Node.js. */
export function withDirectRequests<T>(send: () => T): T {
  const { request } = http
  Reflect.set(http, 'request', (options: ClientRequestArgs) => new ClientRequest(options))
  try {
    return send()
  } finally {
    Reflect.set(http, 'request', request)
  }
}
