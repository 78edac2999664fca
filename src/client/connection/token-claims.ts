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
    const base64 = token?.split('.')[1]?.replaceAll('-', '+').replaceAll('_', '/') ?? ''
    const bytes = Uint8Array.from(atob(base64), (unit) => unit.charCodeAt(0))
    return JSON.parse(new TextDecoder().decode(bytes)) ?? {}
  } catch {
    return {}
  }
}
