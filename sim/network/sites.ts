/** A site is a group of nodes with one line to all others. Clients are not affected: they stand wherever their node is. */

import type { Disturbance } from './disturbance.ts'
import { isClient } from './place.ts'

/** Nodes that share a line to the rest of the cluster, such as a shop. */
export interface Site {
  readonly nodes: readonly string[]
  /** Dials from other nodes time out, as behind NAT. The nodes of the site can still dial out, and dial each other. */
  readonly isUnreachable?: boolean
  /** The nodes have the option `dialOnly`. */
  readonly dialOnly?: boolean
  /** The additional delay of the line in each direction, ms. */
  readonly delayMs?: number
  /** The bandwidth of each link over the line, in each direction. */
  readonly bytesPerSecond?: number
}

export function siteOf(sites: readonly Site[] | undefined, node: string): Site | undefined {
  return sites?.find(({ nodes }) => nodes.includes(node))
}

/** Whether a dial from one machine can arrive at another. */
export function mayDial(sites: readonly Site[] | undefined, from: string, to: string): boolean {
  const site = siteOf(sites, to)
  return site?.isUnreachable !== true || site.nodes.includes(from) || isClient(from)
}

/** Whether other nodes cannot or do not dial this one. */
export function isShop(sites: readonly Site[] | undefined, node: string): boolean {
  const site = siteOf(sites, node)
  return site?.isUnreachable === true || site?.dialOnly === true
}

/** The lasting effect of a site's line on the frames that cross it. */
export function lineOf({ nodes, delayMs = 0, bytesPerSecond = Number.POSITIVE_INFINITY }: Site): Disturbance {
  const between = (from: string, to: string): boolean =>
    nodes.includes(from) !== nodes.includes(to) && !isClient(from) && !isClient(to)
  return { between, slowerMs: delayMs, bytesPerSecond }
}
