/**
 * Converts the address of a node (`host:port`) into the URL of a WebSocket (`ws://host:port/path`). Uses no sockets,
 * and runs in browsers too.
 */

import { withoutZone } from '../access/host-name.ts'

/** Matches an address with an explicit port. Parsing it as a URL would drop the default port `:80`. */
const WITH_PORT = /^[^/?#]*:\d+(?:[/?]|$)/

/**
 * Whether users may enter this text as an address. Without a scheme it needs a port: a URL would default to port 80,
 * but a node rarely listens there, so the user has probably forgotten the port.
 */
export function isAddress(address: string): boolean {
  return linkUrl(address, '') !== undefined && (address.includes('://') || WITH_PORT.test(address))
}

/**
 * The URL for an address: `host:port`, `[::1]:port`, `ws://…` or `wss://…`. Appends `path` (such as `/peer`) if the
 * address has none, and drops the zone of an IPv6 address. Returns `undefined` if the text is not an address.
 */
export function linkUrl(address: string, path: string): string | undefined {
  const text = withScheme(withoutZone(address))
  if (!URL.canParse(text)) return undefined
  const url = new URL(text)
  if ((url.protocol !== 'ws:' && url.protocol !== 'wss:') || url.hash !== '') return undefined
  if (url.pathname === '/') url.pathname = path
  return url.href
}

export function withScheme(address: string): string {
  return address.includes('://') ? address : `ws://${address}`
}

export function hostAndPort(host: string, port: number): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`
}
