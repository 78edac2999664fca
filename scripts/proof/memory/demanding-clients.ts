/** Clients that stop reading, or that all send at once. One kind after the other visits a random node of the soak. */

import { createConnection } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { bytes, type Client, connect } from '../../../src/client/index.ts'
import { Counts } from '../../chaos/counts.ts'
import { startLanes } from '../../support/lanes.ts'
import { Scope } from '../../support/scope.ts'
import { CACHE_PREFIX } from './cache-load.ts'
import type { SoakLoad } from './soak-load.ts'

const VISIT_MS = 45_000
const CROWD = 200
const UPLOAD: Uint8Array = new Uint8Array(900_000)
const MESSAGE = 'm'.repeat(16_000)
const MESSAGES = 400

interface Visit {
  /** Closes the connections at the end of the visit. */
  readonly scope: Scope
  readonly load: SoakLoad
  readonly url: string
  readonly redisPort: number
}

const VISITS: Readonly<Record<string, (visit: Visit) => Promise<unknown>>> = {
  async 'stalled watches and scans'(visit) {
    const { host, port } = new URL(visit.url)
    for (const path of ['/watch', '/kv/'])
      sendAndStall(visit.scope, Number(port), `GET ${path}?prefix=${CACHE_PREFIX} HTTP/1.1\r\nHost: ${host}\r\n\r\n`)
    for (const reader of [clientOf(visit).watch(CACHE_PREFIX), clientOf(visit).scan(CACHE_PREFIX)])
      await visit.load.succeeds(reader[Symbol.asyncIterator]().next())
  },
  async 'stalled subscribers'({ scope, redisPort }) {
    for (let n = 0; n < CROWD; n++) sendAndStall(scope, redisPort, 'SUBSCRIBE news\r\n')
    await sleep(2_000)
    sendAndStall(scope, redisPort, `PUBLISH news ${MESSAGE}\r\n`.repeat(MESSAGES))
  },
  async 'simultaneous uploads'(visit) {
    const uploads = Array.from({ length: CROWD }, (_, n) => clientOf(visit).put(`${CACHE_PREFIX}upload/${n}`, UPLOAD))
    await Promise.all(uploads.map((upload) => visit.load.succeeds(upload)))
  },
  async 'unread replies'(visit) {
    const key = `${CACHE_PREFIX}download`
    await visit.load.succeeds(clientOf(visit).put(key, UPLOAD))
    for (let n = 0; n < CROWD / 10; n++) sendAndStall(visit.scope, visit.redisPort, `GET ${key}\r\n`.repeat(100))
  },
}

/** Runs until the scope ends. Returns the running count of the visits of each kind. */
export function startDemandingClients(
  scope: Scope,
  load: SoakLoad,
  urls: readonly string[],
  redisPorts: readonly number[],
): Counts {
  const counts = new Counts()
  const kinds = Object.keys(VISITS)
  let isOver = false
  const stop = startLanes(1, async (turn) => {
    const kind = kinds[turn % kinds.length] ?? ''
    const [, node] = load.anyNode()
    await using connections = new Scope()
    counts.add(kind)
    await VISITS[kind]?.({ scope: connections, load, url: urls[node] ?? '', redisPort: redisPorts[node] ?? 0 })
    for (let waitedMs = 0; waitedMs < VISIT_MS && !isOver; waitedMs += 1_000) await sleep(1_000)
  })
  scope.defer(() => {
    isOver = true
    return stop()
  })
  return counts
}

function clientOf({ scope, url }: Visit): Client<Uint8Array> {
  return scope.keep(connect(url, { codec: bytes, discover: false, timeout: VISIT_MS }))
}

function sendAndStall(scope: Scope, port: number, request: string): void {
  const socket = createConnection(port, '127.0.0.1').pause()
  // The node is expected to disconnect such a client, and may be killed meanwhile.
  socket.on('error', () => socket.destroy())
  socket.write(request)
  scope.defer(() => socket.destroy())
}
