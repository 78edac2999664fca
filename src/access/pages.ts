/**
 * The web pages that may use a node without a secret. A browser lets every page connect to every address, also to a node
 * on the machine of its user. It names the site of the page in the header `Origin`.
 *
 * The owner of a domain can point it to the address of a node (DNS rebinding). A page of that domain and the node then
 * have the same host. So an equal host is a reason to trust a page only if no stranger can own its name.
 */

import type { WebPage } from '../core/ports.ts'
import { hostNameOf, isLocalName, isLoopback } from './host-name.ts'

/** Stands for all pages in the option `pages`. */
const ALL_PAGES = '*'
const SITE = /^[a-z][a-z0-9+.-]{0,31}:\/\/[^/?#@*\s]{1,259}\/?$/i

export interface PageRule {
  /** The option `pages` of the node. */
  readonly pages: readonly string[]
  /** The URL at which the node is advertised. */
  readonly address: string
}

/** Allows pages of the machine alone. */
export const LOCAL_PAGES: PageRule = { pages: [], address: '' }

/** The site in the form of the header `Origin`. `undefined`: the text names no site. */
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
 * The page of a request without the header `Origin`: one of the host to which it connects. Its scheme and its port are
 * unknown behind a proxy, so a host of the option `pages` stands for its site.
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
