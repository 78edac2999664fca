/**
 * Serves the dashboard page. It contains no data, which its script requests with the user's token. Its content security
 * policy allows only its own script and style, and connections to the nodes that it shows.
 */

import { siteOf } from '../access/pages.ts'
import type { DashboardSettings } from '../diagnosis/cluster-views.ts'
import type { HttpAnswer, HttpRequest } from '../transport/http-requests.ts'
import { KEY_PATH } from './http-keys.ts'

export interface DashboardPage {
  readonly html: string
  /** The sources that its policy allows: the hashes of its script and of its style. */
  readonly policy: { readonly script: string; readonly style: string }
}

const PLACE = '<meta name="hearsay" content="">'

/**
 * Whether this is a browser's request for the page. Other clients keep getting the usual response for the path. A proxy
 * may forward its own path, such as `/tools/hearsay/`.
 */
export function wantsPage({ method, path, headers }: HttpRequest): boolean {
  const isPage = path.endsWith('/') && !path.startsWith(KEY_PATH)
  return isPage && (method === 'GET' || method === 'HEAD') && (headers.accept ?? '').includes('text/html')
}

/** `sites` is the node's option `pages`. Only these sites may embed the dashboard in a frame. */
export function pageAnswer(
  { html, policy }: DashboardPage,
  host: string,
  settings?: DashboardSettings,
  sites: readonly string[] = [],
): HttpAnswer {
  // Some browsers do not count a WebSocket to the same host as `self`.
  const own = /^[\w.:[\]-]+$/.test(host) ? [`ws://${host}`, `wss://${host}`] : []
  const others = settings === undefined ? [] : [...settings.nodes.map(({ url }) => url), settings.controls ?? '']
  // A separator in a site name would inject another directive.
  const frames = sites.map((site) => siteOf(site) ?? site).filter((site) => !/[;,\s]/.test(site))
  const rules = {
    'default-src': "'none'",
    'script-src': policy.script,
    'style-src': policy.style,
    'img-src': 'data:',
    'connect-src': ["'self'", ...own, ...others].join(' '),
    'base-uri': "'none'",
    'form-action': "'none'",
    'frame-ancestors': frames.length === 0 ? "'none'" : frames.join(' '),
  }
  const json = settings === undefined ? '' : JSON.stringify(settings)
  const text = json.replaceAll('&', '&amp;').replaceAll('"', '&quot;').replaceAll('<', '&lt;')
  return {
    status: 200,
    contentType: 'text/html; charset=utf-8',
    headers: {
      'content-security-policy': Object.entries(rules)
        .map(([name, sources]) => `${name} ${sources}`)
        .join('; '),
      // Otherwise the Back button would revive a page with the token of a user who has signed out since.
      'cache-control': 'no-store',
      'x-content-type-options': 'nosniff',
      'referrer-policy': 'no-referrer',
      'cross-origin-opener-policy': 'same-origin',
    },
    body: html.replace(PLACE, () => `<meta name="hearsay" content="${text}">`),
  }
}
