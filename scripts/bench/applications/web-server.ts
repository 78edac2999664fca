/** An Express application that counts each request against a rate limit, and loads and renews its session. */

import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import express from 'express'
import { type Store as LimitStore, rateLimit } from 'express-rate-limit'
import session from 'express-session'
import type { SessionStoreOptions } from 'hearsay/session'
import { TTL_MS } from './workloads.ts'

export interface WebStores {
  /** Only hearsay has these options. */
  sessions(options: SessionStoreOptions): session.Store
  readonly limits: LimitStore
}

export interface WebServer {
  readonly port: number
  /** The sessions remain, and the code stays warm. */
  configureSessions(options: SessionStoreOptions): void
}

type UserSession = session.Session & { user?: string | undefined }

/** `/login` begins a session, and `/` answers 401 without one. */
export async function serveWeb({ sessions, limits }: WebStores): Promise<WebServer> {
  const app = express()
  const keyGenerator = (request: express.Request): string => request.get('x-user') ?? ''
  app.use(rateLimit({ store: limits, windowMs: TTL_MS, limit: Number.MAX_SAFE_INTEGER, keyGenerator }))
  const cookie = { maxAge: TTL_MS }
  const sessionsWith = (options: SessionStoreOptions): express.RequestHandler =>
    session({ store: sessions(options), secret: 'bench', resave: false, saveUninitialized: false, cookie })
  let loadSession = sessionsWith({})
  app.use((request, response, next) => loadSession(request, response, next))
  app.get('/login', (request, response) => {
    const own: UserSession = request.session
    own.user = request.get('x-user')
    response.send('welcome')
  })
  app.get('/', (request, response) => {
    const { user }: UserSession = request.session
    response.status(user === undefined ? 401 : 200).json({ user })
  })
  const server = app.listen(0, '127.0.0.1')
  await once(server, 'listening')
  return {
    port: (server.address() as AddressInfo).port,
    configureSessions(options) {
      loadSession = sessionsWith(options)
    },
  }
}
