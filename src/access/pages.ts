/**
 * Decides which web pages may use a node that has no secret. A browser lets any page connect to any address, including
 * a node on the user's own machine, and identifies the page's site in the `Origin` header.
 *
 * The owner of a domain can point it to the address of a node (DNS rebinding), so that a page of that domain has the
 * same host as the node. A matching host therefore makes a page trustworthy only if an attacker cannot own that name.
 */

import type { WebPage } from '../core/ports.ts'
import { hostNameOf, isLocalName, isLoopback } from './host-name.ts'

/** The wildcard of the option `pages`. */
const ALL_PAGES = '*'
const SITE = /^[a-z][a-z0-9+.-]{0,31}:\/\/[^/?#@*\s]{1,259}\/?$/i

export interface PageRule {
  /** The option `pages` of the node. */
  readonly pages: readonly string[]
  /** The URL at which the node is advertised. */
  readonly address: string
}

/** Allows only pages that are served from the same machine. */
export const LOCAL_PAGES: PageRule = { pages: [], address: '' }

/** Normalizes a site to the form of the `Origin` header. Returns `undefined` if the text is not a site. */
export function siteOf(text: string): string | undefined {
  if (!SITE.test(text) || !URL.canParse(text)) return undefined
  const { protocol, host } = new URL(text)
  return `${protocol}//${host}`
}

/** Whether the text is a value for the option `pages`. */
export function isPagesEntry(text: string): boolean {
  return text === ALL_PAGES || siteOf(text) !== undefined
}

/**
 * A request without an `Origin` header is attributed to a page of the host that it connects to. Behind a proxy the
 * scheme and port are unknown, so a site in the option `pages` matches by its host name alone.
 */
export function pageOfHost(host: string, { pages }: PageRule): WebPage {
  const own = `http://${host}`
  return { origin: pages.find((site) => hostNameOf(site) === hostNameOf(own)) ?? own, host }
}

/** Returns the reason if the page may not use the node. */
export function refusalOfPage(page: WebPage, rule: PageRule): string | undefined {
  if (isAllowed(page, rule)) return undefined
  const site = siteOf(page.origin)
  return site === undefined
    ? 'this node refuses pages without an origin, such as local files: load the page from a web server'
    : `this node serves no pages of ${site}: to allow them, add ${site} to its option pages (HEARSAY_PAGES)`
}

function isAllowed({ origin, host }: WebPage, { pages, address }: PageRule): boolean {
  const site = siteOf(origin)
  if (pages.some((entry) => entry === ALL_PAGES || (site !== undefined && siteOf(entry) === site))) return true
  const pageHost = hostNameOf(origin)
  const nodeHost = hostNameOf(`http://${host}`)
  const ownName = hostNameOf(address)
  if (pageHost === undefined || nodeHost === undefined) return false
  if (nodeHost !== ownName && !isLocalName(nodeHost)) return false
  return isLoopback(pageHost) || pageHost === nodeHost || pageHost === ownName
}
