/**
 * Describes the HTTP routes of a running node. They have no table, but the node lists them in its refusals: the paths
 * when it gets an unknown path, the methods in the header `Allow`, and the parameters when it gets an unknown one.
 */

import { WEB_SOCKET_PATHS } from '../../src/http/http-routes.ts'
import type { HearsayNode } from '../../src/index.ts'

/** A key that exists, so that a read of it succeeds. */
const KEY = 'KEY'

interface Answer {
  readonly status: number
  readonly headers: Headers
  /** The message of an error; empty for other answers. */
  readonly message: string
}

type Ask = (method: string, path: string, accept?: string) => Promise<Answer>

export async function routeLines(node: HearsayNode): Promise<readonly string[]> {
  const ask: Ask = (method, path, accept = '*/*') =>
    answerOf(new URL(path, node.url.replace('ws:', 'http:')), { method, headers: { accept } })
  await node.put(KEY, 1)
  const { message } = await ask('GET', '/unknown')
  const [, paths] = /the paths are (.+)$/.exec(message) ?? []
  if (paths === undefined) throw new Error(`the answer to an unknown path no longer lists the paths: ${message}`)
  const lines = await Promise.all(paths.split(', ').map((path) => linesOfPath(ask, path)))
  const dashboard = `/ GET with Accept text/html: ${outcomeOf(await ask('GET', '/', 'text/html'))}`
  const webSockets = [...WEB_SOCKET_PATHS].filter((path) => path.startsWith('/')).map((path) => `${path} WebSocket`)
  return [...lines.flat(), dashboard, ...webSockets]
}

async function linesOfPath(ask: Ask, path: string): Promise<readonly string[]> {
  const { headers } = await ask('OPTIONS', path)
  const methods = headers.get('allow')?.split(', ')
  const lines = [`${path} methods: ${methods?.join(' ') ?? 'any'}`, `${path} GET: ${outcomeOf(await ask('GET', path))}`]
  // The answer to HEAD has no body, and its parameters are those of GET.
  for (const method of methods?.filter((name) => name !== 'HEAD' && name !== 'OPTIONS') ?? []) {
    const { status, message } = await ask(method, `${path}?unknown`)
    if (status < 400) continue
    const [, parameters] = /this request takes only (.+)$/.exec(message) ?? []
    if (parameters === undefined) throw new Error(`${method} ${path} no longer lists its parameters: ${message}`)
    lines.push(...parameters.split(', ').map((name) => `${path} ${method} ?${name}`))
  }
  return lines
}

function outcomeOf({ status, headers }: Answer): string {
  return `${status} ${headers.get('content-type')}`
}

/** Reads only the body of an error, since that of a watch never ends. */
async function answerOf(url: URL, request: RequestInit): Promise<Answer> {
  const response = await fetch(url, request)
  const { status, headers } = response
  if (response.ok) {
    await response.body?.cancel()
    return { status, headers, message: '' }
  }
  const { error } = (await response.json()) as { readonly error: { readonly message: string } }
  return { status, headers, message: error.message }
}
