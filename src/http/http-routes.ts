/**
 * Routes the plain HTTP requests on a node's WebSocket port: keys, watches, cluster state, metrics and the dashboard.
 * Everything except the static dashboard page is subject to the client's rights.
 */

import type { RewritePacer } from '../budget/rewrite-pacer.ts'
import type { StreamReader } from '../budget/stream-reader.ts'
import type { Store } from '../client/store/store.ts'
import { HearsayError } from '../core/errors.ts'
import type { DashboardSettings } from '../diagnosis/cluster-views.ts'
import { exposeMetrics, type MeteredNode } from '../metrics/metrics-registry.ts'
import type { HttpAnswer, HttpRequest, OnHttp } from '../transport/http-requests.ts'
import { type Admitted, checkStatusRight, type HttpAccessOptions, httpAccess } from './http-access.ts'
import { refuseUnsupportedConditions } from './http-conditions.ts'
import { errorAnswer, READ_METHODS, SAFE_HEADERS, wrongMethod } from './http-error.ts'
import { answerKey, KEY_PATH } from './http-keys.ts'
import { answerList } from './http-list.ts'
import { answerMemory, MEMORY_PATH } from './http-memory.ts'
import { type DashboardPage, pageAnswer, wantsPage } from './http-page.ts'
import { type HttpViews, VIEW_PATHS, type ViewPath } from './http-views.ts'
import { answerWatch, brokenWatch, WATCH_PATH } from './http-watch.ts'

interface HttpRoutesOptions extends HttpAccessOptions {
  readonly store: Store<Uint8Array>
  /** Returns the same store, whose writes the history attributes to the token of this name. */
  storeAs(name: string): Store<Uint8Array>
  /** Returns the same store, with watches that respect this reader's backpressure. */
  storeFor(reader: StreamReader): Store<Uint8Array>
  readonly rewrites: RewritePacer
  readonly views: HttpViews
  /** The dashboard page, if the node has one. */
  page(): DashboardPage | undefined
  readonly pageSettings: DashboardSettings | undefined
  readonly metered: MeteredNode
}

export function httpRoutes(options: HttpRoutesOptions): OnHttp {
  const admit = httpAccess(options)
  return (request) => {
    const page = wantsPage(request) ? options.page() : undefined
    if (page !== undefined)
      return pageAnswer(page, request.headers.host ?? '', options.pageSettings, options.pageRule.pages)
    const route = routeOf(request.path)
    if (route === undefined) return WEB_SOCKET_PATHS.has(request.path) ? undefined : nothingAt(request.path)
    const client = admit(request, route === 'metrics')
    if ('status' in client) return client
    return serve(route, request, client, options).then((answer) => {
      const closed = (): void => {
        answer.closed?.()
        client.close()
      }
      return { ...answer, closed }
    })
  }
}

const METRICS_PATH = '/metrics'
/** `OPTIONS *` asks about the whole server. */
export const WEB_SOCKET_PATHS: ReadonlySet<string> = new Set(['/', '/peer', '*'])

function nothingAt(path: string): HttpAnswer {
  const paths = [
    `${KEY_PATH}KEY`,
    KEY_PATH,
    WATCH_PATH,
    ...VIEW_PATHS,
    MEMORY_PATH,
    METRICS_PATH,
    '/healthz',
    '/readyz',
  ]
  return errorAnswer(new HearsayError('ERR_USAGE', `nothing is at ${path}: the paths are ${paths.join(', ')}`), 404)
}

type Route = 'key' | 'watch' | 'memory' | 'metrics' | ViewPath

function routeOf(path: string): Route | undefined {
  if (path.startsWith(KEY_PATH)) return 'key'
  if (path === WATCH_PATH) return 'watch'
  if (path === MEMORY_PATH) return 'memory'
  if (path === METRICS_PATH) return 'metrics'
  // The dashboard uses relative URLs, and a proxy may forward them with its own path prefix.
  return VIEW_PATHS.find((view) => path.endsWith(view))
}

async function serve(
  route: Route,
  request: HttpRequest,
  client: Admitted,
  options: HttpRoutesOptions,
): Promise<HttpAnswer> {
  const { api, views, metered } = options
  try {
    // Metrics are exempt from the connection limit, because operators need them most when the node is overloaded.
    if (route !== 'metrics' && !request.admit())
      throw new HearsayError('ERR_OVERLOADED', 'the node has reached its maximum of connections')
    if (api.notReady !== undefined && route !== 'metrics') throw api.notReady
    if (client.notReady !== undefined) throw client.notReady
    refuseUnsupportedConditions(request, route === 'key' && request.path !== KEY_PATH)
    if (request.path === KEY_PATH) return answerList(request, client, api, options.timers)
    if (route === 'key') {
      const { name } = client.rights
      const store = name === undefined ? options.store : options.storeAs(name)
      return await answerKey(request, client, store, api, options.timers, options.rewrites)
    }
    if (request.method !== 'GET' && request.method !== 'HEAD') return wrongMethod(request, READ_METHODS)
    if (route === 'watch')
      return await answerWatch(request, client, options.storeFor(request.connection), api.reads, options.timers)
    if (route === 'memory') return await answerMemory(request, client.rights, api)
    if (route !== 'metrics') return await views.answer(route, request, client.rights)
    checkStatusRight(client.rights)
    const { contentType, text } = exposeMetrics(metered, request.headers.accept)
    return { status: 200, contentType, headers: SAFE_HEADERS, body: text }
  } catch (error) {
    const answer = errorAnswer(error)
    return route === 'watch' && answer.status >= 500 ? brokenWatch(error) : answer
  }
}
