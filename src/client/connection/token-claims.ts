/** Reads the claims of the client's own token. Only nodes verify its signature. */

interface TokenClaims {
  /** The name of the holder. */
  readonly sub?: string
  readonly read?: readonly string[]
  readonly write?: readonly string[]
}

/** Returns no claims if the token cannot be read. */
export function readClaims(token: string | undefined): TokenClaims {
  try {
    // Nodes accept both alphabets.
    const base64 = token?.split('.')[1]?.replaceAll('-', '+').replaceAll('_', '/') ?? ''
    return JSON.parse(new TextDecoder().decode(Uint8Array.fromBase64(base64))) ?? {}
  } catch {
    return {}
  }
}
