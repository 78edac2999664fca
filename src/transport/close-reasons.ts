/**
 * The reasons passed to `LinkEvents.closed`, shared by all transports. If the operating system closed the link, the
 * reason starts with its error code and a colon (`ECONNREFUSED: …`). The texts are meant for people. Code
 * uses `Link.failure`, `causeOfClose` and `hasAnsweredAllWrites` instead.
 */

import { REFUSED } from '../core/ports.ts'

/** The payload of a close frame is at most 125 bytes, two of which are the code (RFC 6455, 5.5). */
const REASON_BYTES_MAX = 123

/** The close codes of RFC 6455, 7.4.1, that hearsay sends or explains. */
export const CLOSE_NORMAL = 1000
export const CLOSE_GOING_AWAY = 1001
export const CLOSE_UNSUPPORTED = 1003
export const CLOSE_ABNORMAL = 1006

/** The other side has ended the link with a close frame. */
export const CLOSED_BY_PEER = 'the other side closed the link'
export const STOPPING = 'the node is stopping'
/**
 * With this reason, a node guarantees that it has replied to every write that it applied. The text is part of the
 * protocol.
 */
export const ANSWERED_ALL_WRITES = 'the node is stopping, and has applied no unanswered write'
export const TEXT_FRAME = 'protocol error: received a text frame'

const CODE_WORDS: Readonly<Record<number, string>> = {
  1000: 'done',
  1001: 'shutting down',
  1002: 'protocol error',
  1003: 'text frames are refused',
  1007: 'malformed text',
  1008: 'connection refused',
  1009: 'the frame was too large',
  1011: 'internal error',
}

const SYSTEM_WORDS: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'nothing listens there',
  ECONNRESET: 'the other side reset the connection',
  EHOSTUNREACH: 'no route to the host',
  ENETUNREACH: 'no route to the network',
  ENOTFOUND: 'the name does not resolve',
  EPIPE: 'the other side has closed the connection',
  ETIMEDOUT: 'no answer',
}

/** Truncates a reason at a character boundary so that it fits in a close frame. */
export function shortenReason(reason: string): string {
  return reason.slice(0, new TextEncoder().encodeInto(reason, new Uint8Array(REASON_BYTES_MAX)).read)
}

/** The text for a close by the other side, or for a connection that ended without a close frame (code 1005, 1006). */
export function closeWords(code: number, reason: string): string {
  if (code === CLOSE_ABNORMAL) return 'the connection was lost'
  if (reason.startsWith(REFUSED)) return reason
  const text = reason === '' ? (CODE_WORDS[code] ?? 'no reason given') : reason
  return `${CLOSED_BY_PEER}: ${text} (${code})`
}

/** Whether the end of a link proves that its unanswered writes had no effect. */
export function hasAnsweredAllWrites(words: string): boolean {
  return words === closeWords(CLOSE_GOING_AWAY, ANSWERED_ALL_WRITES)
}

/** What OpenSSL reports when the answer to its handshake is plain text. */
export const NO_TLS: RegExp = /wrong.version.number|packet.length.too.long/i
const NO_TLS_WORDS = 'this port does not use TLS; connect with ws://, or give the node a certificate'
/** A node with a secret and no certificate accepts only handshakes with a pre-shared key. */
const NO_CERTIFICATE = /alert.handshake.failure/i
const NO_CERTIFICATE_WORDS = 'the server refused the TLS handshake; if the node has no certificate, connect with ws://'

/** The text for an error of a socket, of a name lookup, or of the WebSocket protocol. */
export function errorWords(error: Error & { code?: string | undefined }): string {
  const first = firstCause(error)
  const code = first.code ?? ''
  if (code.startsWith('WS_ERR_')) return `protocol error: ${first.message} (${code})`
  if (NO_TLS.test(first.message)) return `EPROTO: ${NO_TLS_WORDS}`
  if (NO_CERTIFICATE.test(first.message)) return `EPROTO: ${NO_CERTIFICATE_WORDS}`
  if (!/^E[A-Z]+$/.test(code)) return first.message
  const place = first.message.replace(`${code} `, '').replace(` ${code}`, '')
  return `${code}: ${SYSTEM_WORDS[code] ?? 'the connection failed'} (${place})`
}

/**
 * If a name has several addresses, the dial fails with the errors of all. The text says "refused" only if every address
 * refused.
 */
export function firstCause(error: Error & { code?: string | undefined }): Error & { code?: string | undefined } {
  if (!(error instanceof AggregateError)) return error
  const causes = error.errors as (Error & { code?: string })[]
  return causes.find((cause) => cause.code !== 'ECONNREFUSED') ?? causes[0] ?? error
}
