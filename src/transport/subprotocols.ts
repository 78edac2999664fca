/**
 * The WebSocket subprotocols that a client with a token offers. Older nodes select the first one, and are not sent the
 * token.
 */

export const TOKEN_PROTOCOL = 'hearsay-token'
export const TOKEN_PROTOCOLS: string[] = ['hearsay', TOKEN_PROTOCOL]
