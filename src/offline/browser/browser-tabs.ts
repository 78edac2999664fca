/**
 * Tabs find each other by the name of their store, and elect the keeper with a Web Lock. Another tab acquires the lock
 * as soon as the keeper's page closes. A frozen page keeps its lock, so a visible tab may steal it.
 *
 * Web Locks are unavailable over plain `http://`, except on localhost. Without them, a tab acts as the keeper until
 * another tab announces that it has taken over.
 */

import type { TabEvents, TabMessage, Tabs } from '../tabs.ts'

/** How long to wait for the keeper's reply before replacing it. */
const ANSWER_MS = 2_000

/** A tab sends `anybody` to find the keeper. The keeper sends `keeper` in reply, and when it takes over. */
type Message = TabMessage | { readonly kind: 'anybody' | 'keeper' }
/** `restored`: this page is back from the back/forward cache. `left`: a closed page has left changes in the journal. */
type News = Message | { readonly kind: 'restored' | 'left' }

export function joinBrowserTabs(name: string, events: TabEvents): Tabs {
  // Use a separate channel and lock, because tabs of format 1 send incompatible messages.
  const shared = `${name} 2`
  const channel = openChannel(shared)
  let role: 'waiting' | 'keeper' | 'gone' = 'waiting'
  let hasLocks = true
  let release = (): void => {}
  let timer: ReturnType<typeof setTimeout> | undefined
  const post = (message: Message): void => void (role !== 'gone' && channel?.postMessage(message))
  const become = (next: 'waiting' | 'keeper'): void => {
    if (role === 'gone' || role === next) return
    role = next
    if (next === 'keeper') post({ kind: 'keeper' })
    events.kept(next === 'keeper')
  }
  const request = async (options: LockOptions): Promise<void> => {
    const held = (): Promise<void> =>
      new Promise((resolve) => {
        become('keeper')
        release = resolve
        if (role === 'gone') release()
      })
    try {
      await (async () => navigator.locks.request(shared, options, held))()
    } catch (error) {
      hasLocks = (error as DOMException).name === 'AbortError'
      become(hasLocks ? 'waiting' : 'keeper')
      if (hasLocks && role !== 'gone') void request({})
    }
  }
  const stopListening = listen(name, channel, (news) => {
    if (news.kind === 'anybody') role === 'keeper' && events.isUsable() && post({ kind: 'keeper' })
    else if (news.kind === 'left') role === 'keeper' && events.heard({ kind: 'saved' })
    else if (news.kind === 'keeper') {
      clearTimeout(timer)
      if (!hasLocks) become('waiting')
    } else if (news.kind !== 'restored') events.heard(news as TabMessage)
    else if (role === 'keeper' && hasLocks) {
      // WebKit silently releases the lock of a page in its back/forward cache.
      release()
      become('waiting')
      void request({})
    }
  })
  void request({})
  return {
    post,
    checkKeeper() {
      // A worker has no document.
      if (hasLocks && globalThis.document?.visibilityState === 'hidden') return
      post({ kind: 'anybody' })
      clearTimeout(timer)
      timer = setTimeout(() => role === 'waiting' && request({ steal: true }), ANSWER_MS)
    },
    close() {
      role = 'gone'
      release()
      clearTimeout(timer)
      channel?.close()
      stopListening()
    },
  }
}

/** Returns `undefined` if the runtime lacks channels, or blocks them along with cookies. Each tab then works alone. */
function openChannel(name: string): BroadcastChannel | undefined {
  try {
    return new BroadcastChannel(name)
  } catch {
    // A browser that blocks the channel blocks the storage too, and `storageError` reports that.
    return undefined
  }
}

function listen(name: string, channel: BroadcastChannel | undefined, tell: (news: News) => void): () => void {
  /** The messages that are queued while the page is frozen. */
  let missed: Message[] | undefined
  channel?.addEventListener('message', ({ data }) => (missed && data.kind !== 'wiped' ? missed.push(data) : tell(data)))
  // A frozen page must not start a transaction, which would block other tabs. A page in the back/forward cache receives
  // no messages, so it reloads the changes when it returns.
  const slept = ({ type, persisted = true }: Event & { persisted?: boolean }): void => {
    const held = missed ?? []
    missed = type === 'freeze' ? held : undefined
    if (type === 'pageshow' && persisted) tell({ kind: 'restored' })
    if (missed !== undefined) return
    for (const message of held) tell(message)
    if (persisted) tell({ kind: 'saved' })
  }
  // A running page soon removes its changes from the journal. Those that remain were left by a closed page.
  let timer: ReturnType<typeof setTimeout> | undefined
  const stored = ({ key, newValue }: StorageEvent): void => {
    if (!key?.startsWith(name) || newValue === null) return
    clearTimeout(timer)
    timer = setTimeout(() => localStorage.getItem(key) && tell({ kind: 'left' }), ANSWER_MS)
  }
  const listeners = Object.entries({ freeze: slept, resume: slept, pageshow: slept, storage: stored as EventListener })
  for (const [type, call] of listeners) globalThis.addEventListener?.(type, call, true)
  return () => {
    for (const [type, call] of listeners) globalThis.removeEventListener?.(type, call, true)
  }
}
