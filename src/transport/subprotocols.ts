/** The WebSocket subprotocols that a client with a token offers. It sends the token only if the node selects the second. */

export const TOKEN_PROTOCOL = 'hearsay-token'
export const TOKEN_PROTOCOLS: string[] = ['hearsay', TOKEN_PROTOCOL]
