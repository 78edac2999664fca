/** The dashboard of a cluster: one page with the cluster, its keys and its changes. The address names the open part. */

import { type JSX, type RenderableProps, render } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import type { HearsayError } from '../core/errors.ts'
import type { NodeAddress } from '../diagnosis/cluster-views.ts'
import { ChangesView } from './changes-view.tsx'
import { ClusterView } from './cluster-view.tsx'
import { KeysView } from './keys/keys-view.tsx'
import { keysLink, PARTS, useKeptScroll, useRoute } from './parts/route.ts'
import { type ClusterAnswer, pageUrl, SETTINGS, usePolled } from './parts/server-call.ts'
import { Shown } from './parts/table.tsx'
import { onTypedLine } from './parts/typed-line.ts'
import { Access, useClient } from './parts/use-client.ts'

const TOKEN = 'hearsay token'
/** A reader who breaks a local cluster wants to see the effect at once. */
const CLUSTER_EVERY_MS = SETTINGS.controls === undefined ? 2_000 : 500

/** The WebSocket address of the server of this page. */
const OWN_URL = pageUrl().replace(/^http/, 'ws')
/** The page always reaches the node that served it. The addresses of others may be valid only on their machine. */
const NODES: readonly NodeAddress[] = SETTINGS.nodes.some(({ url }) => isOwn(url))
  ? SETTINGS.nodes
  : [{ name: 'this node', url: OWN_URL }, ...SETTINGS.nodes]

function isOwn(url: string): boolean {
  return new URL(url).href === OWN_URL
}

function Dashboard(): JSX.Element {
  const [token, setToken] = useState(readToken)
  const [url, setUrl] = useState(NODES.find((node) => isOwn(node.url))?.url ?? OWN_URL)
  const route = useRoute()
  const { part } = route
  /** The folder and the key that the reader finds again behind the link to all keys. */
  const keys = useRef(route)
  if (part === 'keys') keys.current = route
  const { prefix, chosen } = keys.current
  const cluster = usePolled<ClusterAnswer>('nodes', token, CLUSTER_EVERY_MS)
  const { client, node, openings, failure } = useClient(url, token)
  const needsToken = cluster.failure?.status === 401
  const isRefused = failure?.retryable === false
  const useToken = (typed: string): void => {
    if (typed === '') return
    keepToken(typed)
    setToken(typed)
  }
  const own = cluster.answer?.nodes.find(({ status }) => status !== undefined)?.status
  useEffect(() => {
    document.title = own === undefined ? 'hearsay' : `${own.cluster} – hearsay`
  }, [own?.cluster])
  // On a narrow screen, as the style of the page defines it, an open key takes the place of the list.
  const isNarrow = matchMedia('(max-width: 48rem)').matches
  useKeptScroll(part === 'keys' ? `${prefix}\n${isNarrow ? chosen : ''}` : part)
  return (
    <Access.Provider value={{ client, node, openings, token }}>
      <header>
        <h1>{own?.cluster ?? 'hearsay'}</h1>
        <nav aria-label="Parts">
          {PARTS.map(([name, label]) => (
            <a
              key={name}
              href={name === 'keys' && part !== 'keys' ? keysLink(prefix, chosen) : `#/${name}`}
              aria-current={part === name ? 'page' : undefined}
            >
              {label}
            </a>
          ))}
        </nav>
        {NODES.length > 1 && part !== 'cluster' && <NodeChoice url={url} setUrl={setUrl} />}
      </header>
      <main>
        {needsToken && <TokenForm reason={cluster.failure?.message ?? ''} use={useToken} />}
        {!needsToken && failure !== undefined && (
          <NoConnection failure={failure} isServerUp={isOwn(url) && openings === 0 && cluster.failure === undefined} />
        )}
        <Part isOpen={!needsToken && part === 'cluster'}>
          <ClusterView {...cluster} />
        </Part>
        <Part isOpen={!needsToken && !isRefused && part === 'keys'}>
          <KeysView prefix={prefix} chosen={chosen} />
        </Part>
        <Part isOpen={!needsToken && !isRefused && part === 'changes'}>
          <ChangesView isOpen={part === 'changes'} />
        </Part>
      </main>
    </Access.Provider>
  )
}

function NodeChoice({ url, setUrl }: { readonly url: string; readonly setUrl: (url: string) => void }): JSX.Element {
  return (
    <label class="line">
      Read and write at
      <select value={url} onChange={({ currentTarget }) => setUrl(currentTarget.value)}>
        {NODES.map((one) => (
          <option key={one.url} value={one.url}>
            {one.name}
          </option>
        ))}
      </select>
    </label>
  )
}

/** Stays as its reader left it while another part is open. */
function Part({ isOpen, children }: RenderableProps<{ readonly isOpen: boolean }>): JSX.Element | null {
  const wasOpen = useRef(false)
  wasOpen.current ||= isOpen
  return wasOpen.current ? <div hidden={!isOpen}>{children}</div> : null
}

/** The token lasts as long as the tab. In the frame of another site, a browser may refuse to keep it. */
function readToken(): string | undefined {
  try {
    return sessionStorage.getItem(TOKEN) ?? undefined
  } catch {
    return undefined
  }
}

function keepToken(token: string): void {
  try {
    sessionStorage.setItem(TOKEN, token)
  } catch {
    // The page asks again after it was loaded again.
  }
}

/** Tells why the page has no connection to the node that it should ask for keys and changes. */
function NoConnection({
  failure,
  isServerUp,
}: {
  readonly failure: HearsayError
  /** The server answers plain requests, and has never answered over a WebSocket. */
  readonly isServerUp: boolean
}): JSX.Element {
  return (
    <div role="status" class="notice warn">
      <p>
        <strong>No connection for keys and changes</strong>: <Shown text={failure.message} />
      </p>
      {failure.retryable && isServerUp && (
        <p>
          The server of this page answers plain HTTP requests. If it is behind a proxy, the proxy must forward
          WebSockets.
        </p>
      )}
      {failure.retryable && <p>Retrying.</p>}
    </div>
  )
}

function TokenForm({ reason, use }: { readonly reason: string; readonly use: (token: string) => void }): JSX.Element {
  return (
    <form class="token" onSubmit={onTypedLine((typed) => use(typed.trim()))}>
      <h2>This cluster needs a token</h2>
      <p class="quiet">{reason}</p>
      <p>
        An operator makes one with <code>hearsay token --name NAME --admin</code>.
      </p>
      <label for="token">Token</label>
      <input id="token" type="password" autocomplete="off" />
      <button type="submit" class="main">
        Use it
      </button>
    </form>
  )
}

const place = document.getElementById('page')
if (place !== null) render(<Dashboard />, place)
