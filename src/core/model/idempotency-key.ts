/**
 * The idempotency key of a write request. A client sends the same key with each retry, to any node, so that the write
 * is applied only once. It is transmitted as the string `client/request`.
 */

export interface IdempotencyKey {
  /** The name of the client, prefixed with that of its token's holder. At most `IDEMPOTENT_CLIENT_CHARS_MAX` long. */
  readonly client: string
  /** The client's sequence number for the request, starting at 1. */
  readonly request: number
}

/** In characters (UTF-16 units). */
export const IDEMPOTENT_CLIENT_CHARS_MAX = 79
export const IDEMPOTENCY_KEY_CHARS_MAX: number = IDEMPOTENT_CLIENT_CHARS_MAX + '/9007199254740991'.length

export function formatIdempotencyKey({ client, request }: IdempotencyKey): string {
  return `${client}/${request}`
}

/**
 * Returns `undefined` if the text is not an idempotency key. If its client equals `formerClient`, that string is
 * reused, because the engine has already computed its hash.
 */
export function parseIdempotencyKey(text: string, formerClient = ''): IdempotencyKey | undefined {
  const end = text.lastIndexOf('/')
  const request = Number(text.slice(end + 1))
  if (end < 0 || !Number.isSafeInteger(request) || request < 1) return undefined
  const isFormer = end === formerClient.length && text.startsWith(formerClient)
  return { client: isFormer ? formerClient : text.slice(0, end), request }
}
