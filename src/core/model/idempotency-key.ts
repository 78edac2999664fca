/**
 * The idempotency key of a write request: a client repeats it with each retry, at whatever node, and the write is made
 * once. It travels as one text, `client/request`.
 */

export interface IdempotencyKey {
  /** The name of the client, behind that of the holder of its token. At most `IDEMPOTENT_CLIENT_CHARS_MAX`. */
  readonly client: string
  /** The client's number of the request, from 1. */
  readonly request: number
}

/** In characters (UTF-16 units). */
export const IDEMPOTENT_CLIENT_CHARS_MAX = 79
export const IDEMPOTENCY_KEY_CHARS_MAX: number = IDEMPOTENT_CLIENT_CHARS_MAX + '/9007199254740991'.length

export function formatIdempotencyKey({ client, request }: IdempotencyKey): string {
  return `${client}/${request}`
}

/**
 * The parts of the text, or `undefined` when it is no idempotency key. If the text names `formerClient`, the key gets that
 * very string, whose hash the engine has computed already.
 */
export function parseIdempotencyKey(text: string, formerClient = ''): IdempotencyKey | undefined {
  const end = text.lastIndexOf('/')
  const request = Number(text.slice(end + 1))
  if (end < 0 || !Number.isSafeInteger(request) || request < 1) return undefined
  const isFormer = end === formerClient.length && text.startsWith(formerClient)
  return { client: isFormer ? formerClient : text.slice(0, end), request }
}
