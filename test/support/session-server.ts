/** Serves client sessions on a `MemoryNet`, backed by a `StandaloneHost` unless the test provides its own host. */

import type { Access } from '../../src/access/secret.ts'
import { ConnectionBudget } from '../../src/budget/connection-budget.ts'
import type { Link, LinkEvents, Logger } from '../../src/core/ports.ts'
import type { HostApi } from '../../src/host/host-api.ts'
import { createSessions } from '../../src/server/session.ts'
import type { MemoryEnd, MemoryNet } from './memory-net.ts'
import { type HostTime, StandaloneHost } from './standalone-host.ts'

export interface SessionServer<H extends HostApi = StandaloneHost> {
  readonly host: H
  /** Log lines of the sessions. */
  readonly logged: string[]
  /** The server ends of all links, in the order in which they opened. */
  readonly ends: MemoryEnd[]
}

export interface ServerOptions<H extends HostApi = StandaloneHost> {
  readonly host?: H
  readonly cluster?: string
  readonly access?: Access | undefined
}

export const BUDGET_BYTES = 128 * 1024 * 1024
const FRAME_BYTES_MAX = 4 * 1024 * 1024

export function startServer<H extends HostApi = StandaloneHost>(
  net: MemoryNet,
  time: HostTime,
  address: string,
  options: ServerOptions<H> = {},
): SessionServer<H> {
  const host = options.host ?? (new StandaloneHost(time, options) as HostApi as H)
  const logged: string[] = []
  const ends: MemoryEnd[] = []
  const log = (_: object, text: string): void => void logged.push(text)
  const logger: Logger = { debug: log, info: log, warn: log, error: log }
  const budget = new ConnectionBudget({
    timers: time,
    logger,
    size: () => ({ bytes: BUDGET_BYTES, loanBytes: 0, isFixed: true }),
  })
  const serve = createSessions({ api: host, budget, frameBytesMax: FRAME_BYTES_MAX, logger, timers: time, clock: time })
  net.listen(address, (link: Link): LinkEvents => {
    ends.push(link as MemoryEnd)
    return serve(link)
  })
  return { host, logged, ends }
}
