/**
 * The server that injects faults when a user clicks a button in a dashboard of the demo. It runs in the demo's own
 * process, so an open dashboard keeps working when its node is killed. Only pages from this machine may use it. It also
 * serves the collaborative editor.
 */

import { readFileSync } from 'node:fs'
import { LOCAL_PAGES, refusalOfPage } from '../../access/pages.ts'
import { ALL_RIGHTS } from '../../access/rights.ts'
import { ConnectionBudget } from '../../budget/connection-budget.ts'
import { connect } from '../../client/connect.ts'
import { universalTimers } from '../../client/universal-timers.ts'
import { HearsayError } from '../../core/errors.ts'
import { parseJson } from '../../core/model/json-text.ts'
import type { Logger } from '../../core/ports.ts'
import { ClusterViews } from '../../diagnosis/cluster-views.ts'
import { errorAnswer, SAFE_HEADERS, wrongMethod } from '../../http/http-error.ts'
import { HttpViews, VIEW_PATHS } from '../../http/http-views.ts'
import type { NodeGroup } from '../../local/node-group.ts'
import type { HttpAnswer, HttpRequest } from '../../transport/http-requests.ts'
import { listenWs } from '../../transport/ws-listener.ts'
import { usage } from '../command/verb.ts'
import { formatSides, nodeOf } from '../local/typed-nodes.ts'
import { FAULTS } from './cluster-verbs.ts'
import { dashboardOf } from './places.ts'

const CONTROL_PATH = '/control'
export const TEXT_PATH = '/text'
const ACTION_BYTES_MAX = 4_096
/** All writes use this key, so that writes on both sides of a partition conflict after the heal. */
const WRITE_KEY = 'hello'
/** The timeout of a write, since a suspended node does not respond. */
const WRITE_WAIT_MS = 3_000
const CONNECTIONS_MAX = 100
const LIMITS = { frameBytesMax: 1_024, highWaterBytes: 1_024, lowWaterBytes: 512 }
const SILENT: Logger = { debug: () => {}, info: () => {}, warn: () => {}, error: () => {} }

/**
 * Listens where the dashboards of the nodes look for the server. Resolves with a function that stops it. Rejects with
 * `ERR_ADDRESS_IN_USE`.
 */
export async function openControls(cluster: NodeGroup): Promise<() => Promise<void>> {
  const { nodes, controls } = dashboardOf(cluster.places)
  const views = new ClusterViews({ connect, timers: universalTimers, cluster: '', nodes: () => nodes })
  const httpViews = new HttpViews(views, universalTimers)
  const { hostname, port } = new URL(controls)
  const listening = await listenWs({
    ...LIMITS,
    host: hostname,
    port: Number(port),
    connectionsMax: CONNECTIONS_MAX,
    budget: new ConnectionBudget({ timers: universalTimers, logger: SILENT }),
    onLink: () => undefined,
    onHttp: (request) => answer(request, cluster, httpViews),
    logger: SILENT,
  })
  return () => {
    views.close()
    return listening.close()
  }
}

async function answer(request: HttpRequest, cluster: NodeGroup, views: HttpViews): Promise<HttpAnswer> {
  const { method, headers, link } = request
  const { host = '', origin = `http://${host}` } = headers
  const refusal = refusalOfPage(link.page ?? { origin, host }, LOCAL_PAGES)
  if (refusal !== undefined) return errorAnswer(new HearsayError('ERR_NOT_ALLOWED', refusal))
  request.admit()
  // The page is served by a node, so its requests to this server are cross-origin and need CORS headers.
  const toPage = {
    'access-control-allow-origin': origin,
    'access-control-allow-headers': 'authorization, content-type',
  }
  if (method === 'OPTIONS') return { status: 204, contentType: 'text/plain', headers: toPage, body: '' }
  const found = await answerPage(request, cluster, views).catch((error) => errorAnswer(error))
  return { ...found, headers: { ...found.headers, ...toPage } }
}

async function answerPage(request: HttpRequest, cluster: NodeGroup, views: HttpViews): Promise<HttpAnswer> {
  const { method, path } = request
  const view = VIEW_PATHS.find((each) => each === path)
  if (view !== undefined) return views.answer(view, request, ALL_RIGHTS)
  if (path === TEXT_PATH) return method === 'GET' ? textPage(cluster) : wrongMethod(request, 'GET')
  if (path !== CONTROL_PATH) return errorAnswer(usage(`nothing is at ${path}`), 404)
  return method === 'POST' ? answerAction(request, cluster) : wrongMethod(request, 'POST')
}

function textPage({ places }: NodeGroup): HttpAnswer {
  const page = readFileSync(new URL('../../dashboard/text.html', import.meta.url), 'utf8')
  const nodes = JSON.stringify(dashboardOf(places).nodes)
  const headers = { 'cache-control': 'no-store', 'content-security-policy': "frame-ancestors 'none'" }
  return { status: 200, contentType: 'text/html; charset=utf-8', headers, body: page.replace('>[]<', `>${nodes}<`) }
}

async function answerAction(request: HttpRequest, cluster: NodeGroup): Promise<HttpAnswer> {
  // Another site cannot send this content type without a CORS preflight.
  if (request.headers['content-type'] !== 'application/json')
    throw usage('an order is JSON, with the content type application/json')
  const action = parseAction(Buffer.from(await request.body(ACTION_BYTES_MAX)).toString())
  const words = await carryOut(action, cluster)
  return { status: 200, contentType: 'application/json', headers: SAFE_HEADERS, body: JSON.stringify({ words }) }
}

interface Action {
  readonly do?: unknown
  readonly node?: unknown
  readonly nodes?: unknown
}

function parseAction(text: string): Action {
  const action = parseJson(text)
  if (typeof action === 'object' && action !== null) return action
  throw usage('an order is a JSON object')
}

/** Every action except `write` runs a verb of the prompt. The response does not wait for the nodes to converge. */
async function carryOut(action: Action, cluster: NodeGroup): Promise<string> {
  const name = typeof action.node === 'string' ? action.node : ''
  if (action.do === 'write') return write(name, cluster)
  const [verb, operand] = action.do === 'cut' ? ['partition', sidesAfter(action, cluster)] : [action.do, name]
  const fault = FAULTS.find((each) => each.name === verb)
  for await (const line of fault?.carryOut([operand], cluster) ?? []) return line
  throw usage('an order is one of cut, heal, write, kill, restart and pause')
}

/** The argument of `partition` that isolates these nodes, in addition to any existing partition. */
function sidesAfter({ nodes }: Action, { sides, names }: NodeGroup): string {
  const isApart = (name: string): boolean => Array.isArray(nodes) && nodes.includes(name)
  const previous = sides.length === 0 ? [names] : sides
  return formatSides(previous.flatMap((side) => [side.filter((name) => !isApart(name)), side.filter(isApart)]))
}

async function write(name: string, cluster: NodeGroup): Promise<string> {
  const { client } = nodeOf(cluster, name)
  if (client === undefined) return `${name} is down.`
  const value = JSON.stringify(`from ${name}`)
  await client.put(WRITE_KEY, Buffer.from(value), { timeout: WRITE_WAIT_MS })
  return `${name} stored ${value} as ${WRITE_KEY}.`
}
