/**
 * Dials link-local IPv6 addresses (`fe80::/10`). Their zone (`%eth0`) identifies an interface of the dialling machine.
 * A node therefore advertises its address without a zone, and a dial without one tries every interface.
 */

import type { LookupFunction } from 'node:net'
import { networkInterfaces } from 'node:os'
import { zoneOf } from '../access/host-name.ts'
import { nextTick } from '../platform/real-timers.ts'

const LINK_LOCAL = /^\[fe[89ab][\da-f]:/

/** Returns connection options that override the host; `undefined` if the address needs no zone. */
export function zonedHost(
  address: string,
  { hostname }: URL,
  interfaces: typeof networkInterfaces = networkInterfaces,
): { host: string; lookup: LookupFunction; autoSelectFamily: true } | undefined {
  if (!LINK_LOCAL.test(hostname)) return undefined
  const zone = zoneOf(address)
  const ownZones = Object.entries(interfaces()).flatMap(([name, all = []]) =>
    all.filter(({ scopeid }) => scopeid).map(({ scopeid }) => (process.platform === 'win32' ? String(scopeid) : name)),
  )
  const zones = [...new Set(ownZones)].filter((own) => own === (zone ?? own))
  if (zones.length === 0) throw new Error(`this machine has no interface ${zone ?? 'at all'} with a link-local address`)
  const found = zones.map((own) => ({ address: `${hostname.slice(1, -1)}%${own}`, family: 6 }))
  // Node.js tries several addresses only when it resolves a name, so the host is a placeholder name.
  return { host: 'link-local', lookup: (_name, _options, done) => nextTick(done, null, found), autoSelectFamily: true }
}
