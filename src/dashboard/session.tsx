/**
 * What the page shows during one sign-in: the tabs Cluster, Keys and Changes, as far as the token allows them. The URL
 * fragment selects the tab. Invariant: all that the page has read or the user has typed lives in components below this
 * one, and never in a module, so it ends with the sign-in.
 */

import type { JSX, RenderableProps } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import type { HearsayError } from '../core/errors.ts'
import type { NodeAddress } from '../diagnosis/cluster-views.ts'
import { ChangesView } from './changes-view.tsx'
import { ClusterView } from './cluster-view.tsx'
import { divergenceNote } from './health/divergence.ts'
import { KeysView } from './keys/keys-view.tsx'
import { type Identity, readablePrefixes } from './parts/identity.ts'
import { useServerAheadMs } from './parts/node-time.ts'
import { keysLink, TABS, useRoute, useScrollRestoration } from './parts/route.ts'
import { type ClusterAnswer, call, pageUrl, SETTINGS } from './parts/server-call.ts'
import { SafeText } from './parts/table.tsx'
import { Access, useClient } from './parts/use-client.ts'
import { IsShown, isOld, usePolled } from './parts/use-polled.ts'
import { REFUSED_TOKEN } from './sign-in.tsx'

const EXPIRY_EVERY_MS = 500
const NEEDS_TOKEN = 'this node needs a token'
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

export interface SessionEnd {
  /** Why the token is not valid; `undefined` if the user has signed out, or had no token. */
  readonly refusal: string | undefined
  /** Whether a node has ever accepted the token. */
  readonly wasAccepted: boolean
}

interface SessionProps {
  readonly identity: Identity
  readonly onEnd: (end: SessionEnd) => void
}

export function Session({ identity, onEnd }: SessionProps): JSX.Element {
  const { token, rights, expiresAtMs } = identity
  const [url, setUrl] = useState(NODES.find((node) => isOwn(node.url))?.url ?? OWN_URL)
  const readable = readablePrefixes(rights, '')
  const hasKeys = readable.length > 0
  const isLimited = hasKeys && !readable.includes('')
  const tabs = TABS.filter(([name]) => (name === 'cluster' ? rights.status : hasKeys))
  const route = useRoute()
  const wanted = route.tab ?? (isLimited ? 'keys' : 'cluster')
  const tab = (tabs.find(([name]) => name === wanted) ?? tabs[0])?.[0]
  /** The folder and key that reopen when the user returns to the Keys tab. */
  const keys = useRef(route)
  if (tab === 'keys') keys.current = route
  const { prefix, selected } = keys.current
  const readCluster = rights.status ? () => call<ClusterAnswer>('nodes', token) : undefined
  const cluster = usePolled(readCluster, { everyMs: CLUSTER_EVERY_MS, question: [] })
  const { client, node, connectCount, failure } = useClient(url, token)
  const aheadMs = useServerAheadMs()

  const wasAccepted = useRef(false)
  wasAccepted.current ||= connectCount > 0 || cluster.answer !== undefined
  const end = (refusal?: string): void => onEnd({ refusal, wasAccepted: wasAccepted.current })
  const signInError = [cluster.failure, failure].find(needsSignIn)
  useEffect(() => {
    if (signInError !== undefined) end(token && signInError.message)
  }, [signInError])
  const isServerUp = cluster.answer !== undefined && !isOld(cluster)
  const isCutOff = failure !== undefined && !isServerUp
  useEffect(() => {
    // A node that answers reports the expiry itself, and the time in a `Date` header may be that of a proxy.
    if (aheadMs === undefined || !isCutOff) return
    // A single timer would be late after the computer has slept.
    const timer = setInterval(() => Date.now() + aheadMs >= expiresAtMs && end('it has expired'), EXPIRY_EVERY_MS)
    return () => clearInterval(timer)
  }, [aheadMs, isCutOff])

  const name = cluster.answer?.nodes.find(({ status }) => status !== undefined)?.status?.cluster
  useEffect(() => {
    if (name !== undefined) document.title = `${name} – hearsay`
    return () => {
      document.title = 'hearsay'
    }
  }, [name])
  // Matches the breakpoint in page.css, below which the open key replaces the list.
  const isNarrow = matchMedia('(max-width: 48rem)').matches
  useScrollRestoration(tab === 'keys' ? `${prefix}\n${isNarrow ? selected : ''}` : `${tab}`)
  return (
    <Access.Provider value={{ ...identity, client, node, connectCount, aheadMs: aheadMs ?? 0 }}>
      <header>
        <h1>{name ?? 'hearsay'}</h1>
        <nav aria-label="Views">
          {tabs.map(([one, label]) => (
            <a
              key={one}
              href={one === 'keys' && tab !== 'keys' ? keysLink(prefix, selected) : `#/${one}`}
              aria-current={tab === one ? 'page' : undefined}
            >
              {label}
            </a>
          ))}
        </nav>
        {NODES.length > 1 && tab !== 'cluster' && <NodeSelector url={url} setUrl={setUrl} />}
        {rights.name !== undefined && <SignedIn name={rights.name} signOut={() => end()} />}
      </header>
      <main>
        {failure !== undefined && (
          <NoConnection failure={failure} isServerUp={isServerUp && isOwn(url) && connectCount === 0} />
        )}
        {tab === undefined && <p class="notice warn">Your token allows neither reading keys nor seeing the status.</p>}
        <Tab isOpen={tab === 'cluster'}>
          <ClusterView {...cluster} />
        </Tab>
        <Tab isOpen={tab === 'keys'}>
          {isServerUp && <Divergence nodes={cluster.answer.nodes} shown={node} />}
          <KeysView prefix={prefix} selected={selected} />
        </Tab>
        <Tab isOpen={tab === 'changes'}>
          <ChangesView key={url} />
        </Tab>
      </main>
    </Access.Provider>
  )
}

/** A node may also refuse the page for other reasons, which no token would change. */
function needsSignIn(failure: HearsayError | undefined): boolean {
  return [NEEDS_TOKEN, REFUSED_TOKEN].some((words) => failure?.message.includes(words))
}

function SignedIn({ name, signOut }: { readonly name: string; readonly signOut: () => void }): JSX.Element {
  return (
    <p class="identity">
      <span class="quiet">
        Signed in as <SafeText text={name} />
      </span>{' '}
      <button type="button" onClick={signOut}>
        Sign out
      </button>
    </p>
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
  if (!wasOpen.current) return null
  return (
    <div hidden={!isOpen}>
      <IsShown.Provider value={isOpen}>{children}</IsShown.Provider>
    </div>
  )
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
    <div role="status" class="notice warn connection">
      <p>
        <strong>No connection for keys and changes</strong>: <SafeText text={failure.message} />
      </p>
      {failure.retryable && isServerUp && (
        <p>
          The server of this page answers plain HTTP requests. If it is behind a proxy, the proxy must forward
          WebSockets.
        </p>
      )}
      {failure.retryable && <p>Keys and changes may be out of date. Retrying.</p>}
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
