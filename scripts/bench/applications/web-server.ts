/** An Express application that counts each request against a rate limit, and loads and renews its session. */

import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import express from 'express'
import { type Store as LimitStore, rateLimit } from 'express-rate-limit'
import session from 'express-session'
import { TTL_MS } from './workloads.ts'

export interface WebStores {
  readonly sessions: session.Store
  readonly limits: LimitStore
}

type UserSession = session.Session & { user?: string | undefined }

/** `/login` begins a session, and `/` answers 401 without one. Resolves with the port. */
export async function serveWeb({ sessions, limits }: WebStores): Promise<number> {
  const app = express()
  const keyGenerator = (request: express.Request): string => request.get('x-user') ?? ''
  app.use(rateLimit({ store: limits, windowMs: TTL_MS, limit: Number.MAX_SAFE_INTEGER, keyGenerator }))
  const cookie = { maxAge: TTL_MS }
  app.use(session({ store: sessions, secret: 'bench', resave: false, saveUninitialized: false, cookie }))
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
  return (server.address() as AddressInfo).port
}
