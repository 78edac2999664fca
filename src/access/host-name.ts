/** Classifies host names as loopback or local, and extracts the parts of an address. */

const LOOPBACK = /^(localhost|.+\.localhost|127(\.\d+){3}|\[?::1\]?)$/
/** IP addresses, and names that the public DNS reserves for local networks. */
const LOCAL_NAME = /^(\d+(\.\d+){3}|\[.+\]|[^.]+|.+\.(localhost|local|internal|test|lan|home\.arpa))$/
/** The zone of an IPv6 address in brackets: `%eth0`, or `%25eth0` as RFC 6874 spells it. */
const ZONE = /(\[[\da-f:.]+)%(?:25)?([^\]/\s]+)\]/i

/** Whether this host name or address can be reached only from the same machine. */
export function isLoopback(hostName: string): boolean {
  return LOOPBACK.test(hostName)
}

/** Whether the name is safe from DNS rebinding. The owner of a public domain can make it resolve to any address. */
export function isLocalName(hostName: string): boolean {
  return LOCAL_NAME.test(hostName)
}

/** Returns the host name of a URL, normalized as in browsers, or `undefined` if the URL is invalid. */
export function hostNameOf(url: string): string | undefined {
  const plain = withoutZone(url)
  return URL.canParse(plain) ? new URL(plain).hostname.replace(/\.$/, '') : undefined
}

export function zoneOf(address: string): string | undefined {
  return ZONE.exec(address)?.[2]
}

/** An IPv6 zone is meaningless on other machines, and `URL` rejects it. */
export function withoutZone(address: string): string {
  return address.replace(ZONE, '$1]')
}
