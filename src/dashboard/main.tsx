/** The dashboard: a single page with the tabs Cluster, Keys and Changes. The URL fragment selects the tab. */

import { type JSX, type RenderableProps, render } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import type { HearsayError } from '../core/errors.ts'
import type { NodeAddress } from '../diagnosis/cluster-views.ts'
import { ChangesView } from './changes-view.tsx'
import { ClusterView } from './cluster-view.tsx'
import { divergenceNote } from './health/divergence.ts'
import { KeysView } from './keys/keys-view.tsx'
import { keysLink, TABS, useRoute, useScrollRestoration } from './parts/route.ts'
import { type ClusterAnswer, pageUrl, SETTINGS, usePolled } from './parts/server-call.ts'
import { SafeText } from './parts/table.tsx'
import { Access, useClient } from './parts/use-client.ts'
import { SignIn } from './sign-in.tsx'

const TOKEN = 'hearsay token'
/** The demo cluster is polled more often, so that injected faults show immediately. */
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
  const { tab } = route
  /** The folder and key that reopen when the user returns to the Keys tab. */
  const keys = useRef(route)
  if (tab === 'keys') keys.current = route
  const { prefix, selected } = keys.current
  const cluster = usePolled<ClusterAnswer>('nodes', token, CLUSTER_EVERY_MS)
  const { client, node, connectCount, failure } = useClient(url, token)
  const needsToken = cluster.failure?.status === 401
  // A token without the status right may still open the other views.
  const lacksStatusRight = token !== undefined && cluster.failure?.status === 403
  const isSigningIn = needsToken || (lacksStatusRight && tab === 'cluster')
  const isRefused = failure?.retryable === false
  const signIn = (typed: string): void => {
    if (typed === '') return
    keepToken(typed)
    setToken(typed)
  }
  const own = cluster.answer?.nodes.find(({ status }) => status !== undefined)?.status
  useEffect(() => {
    document.title = own === undefined ? 'hearsay' : `${own.cluster} – hearsay`
  }, [own?.cluster])
  // Matches the breakpoint in page.css, below which the open key replaces the list.
  const isNarrow = matchMedia('(max-width: 48rem)').matches
  useScrollRestoration(tab === 'keys' ? `${prefix}\n${isNarrow ? selected : ''}` : tab)
  return (
    <Access.Provider value={{ client, node, connectCount, token }}>
      <header>
        <h1>{own?.cluster ?? 'hearsay'}</h1>
        <nav aria-label="Views" hidden={needsToken}>
          {TABS.map(([name, label]) => (
            <a
              key={name}
              href={name === 'keys' && tab !== 'keys' ? keysLink(prefix, selected) : `#/${name}`}
              aria-current={tab === name ? 'page' : undefined}
            >
              {label}
            </a>
          ))}
        </nav>
        {NODES.length > 1 && tab !== 'cluster' && <NodeSelector url={url} setUrl={setUrl} />}
      </header>
      <main>
        {isSigningIn && cluster.failure !== undefined && <SignIn failure={cluster.failure} signIn={signIn} />}
        {!needsToken && failure !== undefined && (
          <NoConnection
            failure={failure}
            isServerUp={isOwn(url) && connectCount === 0 && cluster.failure === undefined}
          />
        )}
        <Tab isOpen={!isSigningIn && tab === 'cluster'}>
          <ClusterView {...cluster} />
        </Tab>
        <Tab isOpen={!needsToken && !isRefused && tab === 'keys'}>
          <Divergence nodes={cluster.answer?.nodes ?? []} shown={node} />
          <KeysView prefix={prefix} selected={selected} />
        </Tab>
        <Tab isOpen={!needsToken && !isRefused && tab === 'changes'}>
          <ChangesView isOpen={tab === 'changes'} />
        </Tab>
      </main>
    </Access.Provider>
  )
}

function NodeSelector({ url, setUrl }: { readonly url: string; readonly setUrl: (url: string) => void }): JSX.Element {
  return (
    <label class="line">
      Connect to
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

/** Mounts a tab when it is first opened, and keeps its state while it is hidden. */
function Tab({ isOpen, children }: RenderableProps<{ readonly isOpen: boolean }>): JSX.Element | null {
  const wasOpen = useRef(false)
  wasOpen.current ||= isOpen
  return wasOpen.current ? <div hidden={!isOpen}>{children}</div> : null
}

/** The token is kept in session storage, which a browser may block inside a cross-site frame. */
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
    // Without storage, the user enters the token again after a reload.
  }
}

/** Explains why the WebSocket for keys and changes is not connected. */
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
        <strong>No connection for keys and changes</strong>: <SafeText text={failure.message} />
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

function Divergence({ nodes, shown }: Pick<ClusterAnswer, 'nodes'> & { readonly shown: string }): JSX.Element | null {
  const note = divergenceNote(nodes, shown)
  if (note === undefined) return null
  return (
    <p role="status" class="notice warn divergence">
      <SafeText text={note} />
    </p>
  )
}

const root = document.getElementById('page')
if (root !== null) render(<Dashboard />, root)
