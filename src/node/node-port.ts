/**
 * The port of a node, for peers, clients and plain HTTP. It answers health checks as soon as it listens, and everything
 * else once the node has a host.
 */

import { readFileSync } from 'node:fs'
import type { PageRule } from '../access/pages.ts'
import type { Access } from '../access/secret.ts'
import type { ConnectionAccount } from '../budget/connection-account.ts'
import type { ConnectionBudget } from '../budget/connection-budget.ts'
import { bytes } from '../client/codecs/codec.ts'
import { connectWith } from '../client/connect-with-secrets.ts'
import { CLIENT_LINK } from '../client/connection/connection.ts'
import type { Link, LinkEvents, Logger } from '../core/ports.ts'
import { addressesToQuery, ClusterViews, type DashboardSettings } from '../diagnosis/cluster-views.ts'
import type { Host } from '../host/host.ts'
import { READ_METHODS, SAFE_HEADERS, wrongMethod } from '../http/http-error.ts'
import type { DashboardPage } from '../http/http-page.ts'
import { httpRoutes } from '../http/http-routes.ts'
import { HttpViews } from '../http/http-views.ts'
import type { MeteredNode } from '../metrics/metrics-registry.ts'
import { systemClock, systemTimers } from '../platform/clock.ts'
import { createSessions } from '../server/session.ts'
import type { HttpAnswer, HttpRequest, OnHttp } from '../transport/http-requests.ts'
import { type Listening, listenWs } from '../transport/ws-listener.ts'
import { createWsTransport } from '../transport/ws-transport.ts'
import { FRAME_BYTES_MAX } from '../wire/encoding/limits.ts'
import { embeddedStore } from './embedded-store.ts'
import type { NodeAccess } from './node-access.ts'
import type { parseListen } from './node-options.ts'

const STARTS = 'the node starts'

/** The maximum number of clients, and separately that of links to peers. Further ones are refused with HTTP 503. */
const CONNECTIONS_MAX = 10_000
export const LINK_LIMITS: Readonly<Record<'frameBytesMax' | 'highWaterBytes' | 'lowWaterBytes', number>> = {
  frameBytesMax: FRAME_BYTES_MAX,
  highWaterBytes: 256 * 1024,
  lowWaterBytes: 64 * 1024,
}

interface NodePortOptions {
  readonly host: Host
  readonly access: Access
  readonly pageRule: PageRule
  readonly logger: Logger
  readonly dashboard: DashboardSettings | undefined
}

export class NodePort {
  #host: Host | undefined
  #serveClient: ReturnType<typeof createSessions> | undefined
  #routes: OnHttp = () => undefined
  #views: ClusterViews | undefined
  #hasStarted = false
  readonly #budget: ConnectionBudget

  constructor(budget: ConnectionBudget) {
    this.#budget = budget
  }

  listen(
    address: ReturnType<typeof parseListen>,
    access: NodeAccess,
    logger: Logger,
    mayCompress: boolean,
  ): Promise<Listening> {
    return listenWs({
      ...LINK_LIMITS,
      ...address,
      connectionsMax: CONNECTIONS_MAX,
      budget: this.#budget,
      onLink: (path, link, account) => this.#accept(path, link, account),
      mayCompress: (path) => mayCompress && path === '/peer',
      onHttp: (request) =>
        answerHealth(request, () => this.#unready) ?? this.#routes(request) ?? answerEarly(request, this.#host),
      tls: access.takesTls ? access : undefined,
      logger,
    })
  }

  serve({ host, access, pageRule, logger, dashboard }: NodePortOptions): void {
    const common = { api: host, clock: systemClock, timers: systemTimers, logger, pageRule }
    const views = new ClusterViews({
      connect: connectWith(access, createWsTransport(CLIENT_LINK, access)),
      timers: systemTimers,
      cluster: host.cluster,
      nodes: () => addressesToQuery(host.members(), pageRule.address),
    })
    this.#host = host
    this.#serveClient = createSessions({ ...common, budget: this.#budget, frameBytesMax: FRAME_BYTES_MAX })
    this.#views = views
    this.#routes = httpRoutes({
      ...common,
      store: embeddedStore(host, bytes, async () => {}),
      storeAs: (by) => embeddedStore(host, bytes, async () => {}, { by }),
      storeFor: (reader) => embeddedStore(host, bytes, async () => {}, { reader }),
      rewrites: this.#budget.rewrites,
      views: new HttpViews(views, systemTimers, host.reads),
      page: dashboardFiles,
      pageSettings: dashboard,
      metered: meteredNode(host, this.#budget),
    })
  }

  /**
   * Call this once all ports are open. If the node were ready earlier, a load balancer could route Redis clients to a
   * closed port.
   */
  started(): void {
    this.#hasStarted = true
  }

  get #unready(): string | undefined {
    return this.#host?.unready ?? (this.#hasStarted ? undefined : STARTS)
  }

  /** Closes the connections to other nodes. The listener stays open. */
  close(): void {
    this.#views?.close()
  }

  #accept(path: string, link: Link, account: ConnectionAccount): LinkEvents | 'busy' | undefined {
    // A joining node needs its links to peers to get ready. Until then, clients may only ask for its status. A web page
    // is never a peer.
    if (path === '/peer' && link.page === undefined)
      return this.#host?.isListening === true ? (this.#host.accept(link) ?? 'busy') : 'busy'
    // A proxy may forward its own path prefix, such as `/tools/hearsay/`.
    return path.endsWith('/') ? (this.#serveClient?.(link, account) ?? 'busy') : undefined
  }
}

export function meteredNode(host: Host, budget: ConnectionBudget): MeteredNode {
  return {
    name: host.name,
    status: () => host.status(),
    activity: () => ({ ...host.activity(), connections: budget.report }),
  }
}

/**
 * HTTP health checks for supervisors and load balancers. `/healthz` answers while the process runs: a supervisor that
 * kills a node during its start makes it read a long log from the beginning again. `/readyz` answers 200 when the node
 * serves reads and may take the place of another node. Such a node may still refuse writes: because of its disk or its
 * clock, or because it is leaving.
 */
function answerHealth(request: HttpRequest, whyUnready: () => string | undefined): HttpAnswer | undefined {
  const { path } = request
  if (path !== '/healthz' && path !== '/readyz') return undefined
  if (!isRead(request)) return wrongMethod(request, READ_METHODS)
  const unready = path === '/healthz' ? undefined : whyUnready()
  return unready === undefined ? text(200, 'ok') : text(503, unready)
}

/** `host` is missing at the very start. */
function answerEarly(request: HttpRequest, host: Pick<Host, 'notReady'> | undefined): HttpAnswer | undefined {
  const isReady = host !== undefined && host.notReady === undefined
  return isReady || !isRead(request) ? undefined : text(503, host?.notReady?.message ?? STARTS)
}

function isRead({ method }: HttpRequest): boolean {
  return method === 'GET' || method === 'HEAD'
}

function text(status: number, sentence: string): HttpAnswer {
  return { status, contentType: 'text/plain; charset=utf-8', headers: SAFE_HEADERS, body: `${sentence}\n` }
}

let files: DashboardPage | undefined

/** The page of the dashboard, which the build puts beside the code. `undefined`: the files are not beside the code, as in a program that was bundled without them. */
export function dashboardFiles(): DashboardPage | undefined {
  // The paths relative to this module, and to a chunk of the bundled command.
  for (const folder of ['../dashboard/', '../../dashboard/']) {
    if (files !== undefined) break
    try {
      const read = (name: string): string => readFileSync(new URL(folder + name, import.meta.url), 'utf8')
      files = { html: read('page.html'), policy: JSON.parse(read('page.json')) }
    } catch {
      // The files are at the other path.
    }
  }
  return files
}
