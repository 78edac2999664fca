/**
 * Serves plain HTTP requests on the port of a node. A handler receives each request and returns a response,
 * synchronously or as a promise. Long responses are streamed with backpressure.
 */

import type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import type { StreamReader } from '../budget/stream-reader.ts'
import { HearsayError } from '../core/errors.ts'
import type { Link, Logger } from '../core/ports.ts'
import { nextTick } from '../platform/real-timers.ts'
import type { HttpConnection } from './http-connection.ts'
import { BUFFER_OBJECT_BYTES } from './metered-socket.ts'

export interface HttpRequest {
  readonly method: string
  /** As it was sent, without the query. */
  readonly path: string
  readonly query: URLSearchParams
  readonly headers: IncomingHttpHeaders
  readonly link: Pick<Link, 'remote' | 'secretId' | 'page'>
  readonly connection: StreamReader
  /**
   * Marks the client as authorized, so that unidentified connections can no longer evict its connection. Returns false
   * if the port has too many connections.
   */
  admit(): boolean
  /** Reads the whole body. Rejects with `ERR_VALUE_TOO_LARGE` or `ERR_PROTOCOL`. */
  body(bytesMax: number): Promise<Uint8Array>
  /**
   * Returns the memory of the body to the budget before the response is sent. The caller must keep no reference to the
   * body.
   */
  releaseBody(): void
}

export interface HttpAnswer {
  readonly status: number
  readonly contentType: string
  readonly headers?: Readonly<Record<string, string>>
  /** An iterable is streamed. If it throws, the connection is aborted. */
  readonly body: string | Uint8Array | AsyncIterable<string | Uint8Array>
  /**
   * Whether the stream lasts until the client or the node goes away. Such a client reconnects, as an `EventSource`
   * does.
   */
  readonly isEndless?: boolean
  /** Called once when the response is complete, or when the client has disconnected. */
  closed?(): void
}

/** Returns `undefined` for a path that serves only WebSockets. */
export type OnHttp = (request: HttpRequest) => HttpAnswer | Promise<HttpAnswer> | undefined

/** The connection of a request, as the server knows it. */
export type HttpClient = Pick<HttpRequest, 'link' | 'admit'> & { readonly connection: HttpConnection }

const UPGRADE_REQUIRED: HttpAnswer = {
  status: 426,
  contentType: 'text/plain; charset=utf-8',
  headers: { upgrade: 'websocket', connection: 'upgrade, close' },
  body: 'This is a hearsay node. Connect with a WebSocket, for example with the client in "hearsay/client".\n',
}
const BROKEN: HttpAnswer = { status: 500, contentType: 'text/plain; charset=utf-8', body: 'The node failed.\n' }
/** The methods allowed on a WebSocket path. */
const ALLOW = 'GET, HEAD, OPTIONS'
/** A response up to this size never waits for the budget, so the metrics of a node are always available. */
const PROMPT_ANSWER_BYTES = 64 * 1024
/** The memory overhead of a scan or a watch. */
const STREAM_BYTES = 8 * 1024

/** `awaitsContinue`: the client sends its body only after the status 100. */
export function answerHttp(
  message: IncomingMessage,
  response: ServerResponse,
  client: HttpClient,
  options: { readonly onHttp?: OnHttp | undefined; readonly logger: Logger },
  awaitsContinue: boolean,
): void {
  const { onHttp, logger } = options
  const { connection } = client
  const method = message.method ?? ''
  const url = message.url ?? '/'
  const at = url.indexOf('?')
  let awaitsBody = awaitsContinue
  // The parser of Node.js drops bytes that directly follow an upgrade offer, so the connection cannot be reused.
  if (message.headers.upgrade !== undefined) response.setHeader('connection', 'close')
  const answer = onHttp?.({
    method,
    path: at < 0 ? url : url.slice(0, at),
    get query() {
      return new URLSearchParams(at < 0 ? '' : url.slice(at + 1))
    },
    headers: message.headers,
    ...client,
    body: (bytesMax) => {
      if (Number(message.headers['content-length']) > bytesMax) return Promise.reject(tooLarge(bytesMax))
      if (awaitsBody) response.writeContinue()
      awaitsBody = false
      return bodyOf(message, bytesMax, connection)
    },
    releaseBody: () => {
      connection.workingBytes = 0
      connection.account.update()
    },
  })
  const repeat = (): void => answerHttp(message, response, client, options, awaitsContinue)
  const send = (found: HttpAnswer): void => {
    const bytes = method === 'GET' && isWhole(found.body) ? found.body.length : 0
    const hasRoom = bytes <= PROMPT_ANSWER_BYTES || connection.workingBytes > 0 || connection.account.hasRoomFor(bytes)
    if (!hasRoom) {
      // The response must not occupy memory while it waits, so it is discarded and built again later.
      found.closed?.()
      connection.reserve(bytes, repeat)
      return
    }
    // If the client has not sent its body yet, the next bytes could be either that body or another request. After a
    // 503, closing lets a load balancer route the next connection to a node that is ready.
    if (awaitsBody || (found.status === 503 && message.complete)) response.setHeader('connection', 'close')
    sendAnswer(found, message, response, connection, logger)
    connection.workingBytes = 0
    connection.account.update()
  }
  const fail = (error: unknown): void => {
    logger.error({ error }, 'An HTTP request failed')
    send(BROKEN)
  }
  if (answer instanceof Promise) void answer.then(send, fail)
  else if (answer !== undefined) send(answer)
  else if (method === 'GET' || method === 'HEAD') send(UPGRADE_REQUIRED)
  else if (method === 'OPTIONS') response.writeHead(204, { allow: ALLOW }).end()
  else response.writeHead(405, { allow: ALLOW, connection: 'close' }).end()
}

function isWhole(body: HttpAnswer['body']): body is string | Uint8Array {
  return typeof body === 'string' || ArrayBuffer.isView(body)
}

/**
 * Normalizes a request whose target is an absolute URL, as sent to proxies. The host of that URL overrides the `Host`
 * header.
 */
export function normalizeTarget(message: IncomingMessage): void {
  const [, host, rest = ''] = /^https?:\/\/([^/?]*)(.*)$/i.exec(message.url ?? '') ?? []
  if (host === undefined) return
  message.url = rest.startsWith('/') ? rest : `/${rest}`
  message.headers.host = host
}

function sendAnswer(
  answer: HttpAnswer,
  message: IncomingMessage,
  response: ServerResponse,
  connection: HttpConnection,
  logger: Logger,
): void {
  const { status, contentType, headers, body } = answer
  const { socket, method } = message
  response.statusCode = status
  response.setHeader('content-type', contentType)
  for (const name in headers) response.setHeader(name, headers[name] ?? '')
  if (isWhole(body)) {
    if (status !== 204 && status !== 304) response.setHeader('content-length', Buffer.byteLength(body))
    response.end(method === 'HEAD' || body.length === 0 ? undefined : body)
    answer.closed?.()
    return
  }
  let isClosed = false
  const hangUp = (): void => void socket.end()
  const close = (): void => {
    socket.off('close', close).off('end', hangUp)
    streams.delete(socket)
    if (!isClosed) answer.closed?.()
    isClosed = true
  }
  if (method === 'HEAD' || socket.destroyed) {
    response.end()
    close()
    return
  }
  socket.once('close', close)
  // A client that has left looks like one that has only finished sending, and an idle stream would not find out.
  if (answer.isEndless && socket.readableEnded) hangUp()
  else if (answer.isEndless) socket.once('end', hangUp)
  streams.set(socket, () => abortResponse(answer, message, response, 0))
  connection.stateBytes = STREAM_BYTES
  sendPieces(body, response, socket, connection)
    .catch((error: unknown) => {
      logger.debug({ error }, 'An HTTP answer broke off')
      abortResponse(answer, message, response, RESET_AFTER_MS)
    })
    .finally(close)
}

/** The connections with a streaming response, each with a function that aborts it. */
const streams = new WeakMap<Socket, () => void>()

export function breakStream(socket: Socket): void {
  streams.get(socket)?.()
}

/** A TCP reset may discard bytes that are still in flight, so it is delayed by this time. */
const RESET_AFTER_MS = 100

/**
 * Flushes what has been written, but omits the final chunk so that the client notices the truncation. HTTP/1.0 has no
 * final chunk, so it needs a TCP reset. An endless response to a request with `Connection: close` ends normally: many
 * JavaScript proxies send that header, and forward a normal end to their client, but not an abort.
 */
function abortResponse(
  { isEndless = false }: HttpAnswer,
  { headers, httpVersion, socket }: IncomingMessage,
  response: ServerResponse,
  resetAfterMs: number,
): void {
  const reset = (): void => {
    if (!socket.destroyed) socket.resetAndDestroy()
  }
  if (httpVersion === '1.0' && !('encrypted' in socket)) {
    if (resetAfterMs === 0) reset()
    else setTimeout(reset, resetAfterMs)
  } else if (isEndless && /\bclose\b/i.test(headers.connection ?? '')) response.end()
  // Node.js hands the latest pieces to the socket only at the next tick.
  else nextTick(() => socket.destroySoon())
}

async function sendPieces(
  pieces: AsyncIterable<string | Uint8Array>,
  response: ServerResponse,
  socket: Socket,
  reader: StreamReader,
): Promise<void> {
  const iterator = pieces[Symbol.asyncIterator]()
  // Not a `for await`, which would keep the last piece in memory while a watch is idle.
  const write = ({ done, value }: IteratorResult<string | Uint8Array>): boolean => {
    if (done === true || socket.destroyed || response.writableEnded) return false
    // A queued string would be in memory twice, once as text and once encoded.
    response.write(typeof value === 'string' ? Buffer.from(value) : value)
    reader.onWritten?.()
    reader.account.update()
    return true
  }
  response.flushHeaders()
  while (await iterator.next().then(write)) {
    if (response.writableNeedDrain) await drained(response, socket)
  }
  await iterator.return?.()
  response.end()
}

function drained(response: ServerResponse, socket: Socket): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      response.off('drain', end)
      socket.off('close', end)
      resolve()
    }
    response.once('drain', end)
    socket.once('close', end)
  })
}

function bodyOf(message: IncomingMessage, bytesMax: number, connection: HttpConnection): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    let chunks: Buffer[] = []
    let size = 0
    const release = (): void => {
      message.off('data', take).off('end', complete).off('close', broken)
      chunks = []
      connection.bodyBytes = 0
      connection.account.update()
    }
    const take = (chunk: Buffer): void => {
      chunks.push(chunk)
      size += chunk.length
      connection.bodyBytes += chunk.length + BUFFER_OBJECT_BYTES
      connection.account.update()
      if (size <= bytesMax) return
      release()
      // The rest of the body is read and discarded, so that the client gets to read the response.
      message.resume()
      reject(tooLarge(bytesMax))
    }
    const complete = (): void => {
      const [only] = chunks
      resolve(chunks.length === 1 && only !== undefined ? only : Buffer.concat(chunks))
      connection.workingBytes = size
      release()
    }
    const broken = (): void => {
      release()
      reject(new HearsayError('ERR_PROTOCOL', 'the connection ended within the body'))
    }
    message.on('data', take).on('end', complete).on('close', broken)
  })
}

function tooLarge(bytesMax: number): HearsayError {
  return new HearsayError('ERR_VALUE_TOO_LARGE', `the body has more than ${bytesMax} bytes`)
}
