/** The address of a node is a URL, which may contain the credentials for a proxy. */

/** Removes the user and password from a URL, for logs and for responses to unauthenticated clients. */
export function withoutUser(url: string): string {
  return url.replace(/:\/\/[^/]*@/, '://')
}
