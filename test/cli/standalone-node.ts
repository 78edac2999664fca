/** Real sockets and sessions over a standalone host: a node in any state that a test needs. */

import { onTestFinished } from 'vitest'
import { ConnectionBudget } from '../../src/budget/connection-budget.ts'
import type { Logger } from '../../src/core/ports.ts'
import { systemClock, systemTimers } from '../../src/platform/clock.ts'
import { createSessions } from '../../src/server/session.ts'
import { listenWs } from '../../src/transport/ws-listener.ts'
import { StandaloneHost } from '../support/standalone-host.ts'

const FRAME_BYTES_MAX = 32 * 1024 * 1024
const SILENT: Logger = { debug() {}, info() {}, warn() {}, error() {} }

export async function startStandaloneNode(): Promise<{ readonly host: StandaloneHost; readonly url: string }> {
  const host = new StandaloneHost()
  const ports = { logger: SILENT, timers: systemTimers, clock: systemClock }
  const serve = createSessions({ api: host, frameBytesMax: FRAME_BYTES_MAX, ...ports })
  const listening = await listenWs({
    frameBytesMax: FRAME_BYTES_MAX,
    highWaterBytes: 8 * 1024 * 1024,
    lowWaterBytes: 1024 * 1024,
    host: '127.0.0.1',
    port: 0,
    connectionsMax: 100,
    budget: new ConnectionBudget(ports),
    onLink: (_, link) => serve(link),
    logger: SILENT,
  })
  onTestFinished(() => listening.close())
  return { host, url: `ws://127.0.0.1:${listening.port}` }
}
