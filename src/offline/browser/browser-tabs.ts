/**
 * The tabs of a browser find each other by the name of their store. A Web Lock makes one of them the keeper. The next tab gets
 * the lock as soon as the page of the keeper is gone. A frozen page keeps its lock, so a visible tab may steal it.
 *
 * Pages over plain `http://` have no Web Locks, except on localhost. There a tab is the keeper until another one says that it is.
 */

import type { TabEvents, TabMessage, Tabs } from '../tabs.ts'

/** A keeper that is of use answers within this time, ms. */
const ANSWER_MS = 2_000

/** `anybody`: a tab asks for the keeper. `keeper`: the keeper answers, or has just begun. */
type Message = TabMessage | { readonly kind: 'anybody' | 'keeper' }
/** `restored`: this page is back from the back/forward cache. `left`: a closed page has left changes in the journal. */
type News = Message | { readonly kind: 'restored' | 'left' }

export function joinBrowserTabs(name: string, events: TabEvents): Tabs {
  // Tabs of format 1 have other messages.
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
    if (news.kind === 'anybody') role === 'keeper' && events.isOfUse() && post({ kind: 'keeper' })
    else if (news.kind === 'left') role === 'keeper' && events.heard({ kind: 'saved' })
    else if (news.kind === 'keeper') {
      clearTimeout(timer)
      if (!hasLocks) become('waiting')
    } else if (news.kind !== 'restored') events.heard(news as TabMessage)
    else if (role === 'keeper' && hasLocks) {
      // WebKit takes the lock from a page in its cache, and does not tell it.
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

/** `undefined`: the runtime has no channels, or blocks them together with cookies. Each tab then works alone. */
function openChannel(name: string): BroadcastChannel | undefined {
  try {
    return new BroadcastChannel(name)
  } catch {
    // A browser that blocks the channel blocks the storage too, and `storageError` reports that.
    return undefined
  }
}

function listen(name: string, channel: BroadcastChannel | undefined, tell: (news: News) => void): () => void {
  /** The messages that wait while the page is frozen. */
  let missed: Message[] | undefined
  channel?.addEventListener('message', ({ data }) => (missed && data.kind !== 'wiped' ? missed.push(data) : tell(data)))
  // A frozen page would block the others with a transaction, and one in the back/forward cache hears nothing.
  const slept = ({ type, persisted = true }: Event & { persisted?: boolean }): void => {
    const held = missed ?? []
    missed = type === 'freeze' ? held : undefined
    if (type === 'pageshow' && persisted) tell({ kind: 'restored' })
    if (missed !== undefined) return
    for (const message of held) tell(message)
    if (persisted) tell({ kind: 'saved' })
  }
  // A page that lives has removed its changes from the journal after this time.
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
