/** The WebSocket client with which the views read and watch keys, and its connection state. */

import { type Context, createContext } from 'preact'
import { useEffect, useMemo, useState } from 'preact/hooks'
import type { Client } from '../../client/client.ts'
import { bytes, connect } from '../../client/index.browser.ts'
import { HearsayError } from '../../core/errors.ts'

export type PageClient = Client<Uint8Array>

interface PageAccess extends Omit<PageConnection, 'failure'> {
  readonly token: string | undefined
}

/** Provided at the root of the page. */
export const Access: Context<PageAccess> = createContext({} as PageAccess)

interface PageConnection {
  readonly client: PageClient
  /** The display name of the node. */
  readonly node: string
  /** Incremented at each reconnect, so that views reload what they have missed. */
  readonly connectCount: number
  /** `undefined`: connected, or the first answer is still awaited. */
  readonly failure: HearsayError | undefined
}

export function useClient(url: string, token: string | undefined): PageConnection {
  const [state, setState] = useState<PageConnection>()
  const client = useMemo(() => {
    const made: PageClient = connect(url, {
      codec: bytes,
      token,
      discover: false,
      // Report an unreachable address instead of waiting silently.
      failFast: true,
      onStatus: ({ status, node, error }) => {
        if (status === 'closed') return
        setState((former) => {
          const known = former?.client === made ? former : unopened(made)
          const connectCount = known.connectCount + (status === 'open' ? 1 : 0)
          return { client: made, node: node ?? known.node, connectCount, failure: error }
        })
      },
    })
    return made
  }, [url, token])
  useEffect(() => () => void client.close(), [client])
  return state?.client === client ? state : unopened(client)
}

function unopened(client: PageClient): PageConnection {
  return { client, node: 'this node', connectCount: 0, failure: undefined }
}

const CURSOR_WAIT_MS = 100
/** The delay before a watch or read is retried. */
const RETRY_MS = 1_000

/**
 * Repeats `attempt` after retryable errors, and calls `fail` after any other. The returned function cancels the
 * retries and aborts the signal.
 */
export function withRetries(
  attempt: (signal: AbortSignal) => Promise<void>,
  fail: (error: HearsayError) => void,
): () => void {
  const stop = new AbortController()
  let timer: ReturnType<typeof setTimeout> | undefined
  const begin = (): void => {
    attempt(stop.signal).catch((error: unknown) => {
      if (!(error instanceof HearsayError)) throw error
      if (stop.signal.aborted) return
      if (error.retryable) timer = setTimeout(begin, RETRY_MS)
      else fail(error)
    })
  }
  begin()
  return () => {
    stop.abort()
    clearTimeout(timer)
  }
}

/**
 * The cursor for a watch of changes from now on. A watch without one would first send all present entries, perhaps a
 * million. The token must allow `key`.
 */
export async function currentCursor(client: PageClient, key: string): Promise<string> {
  const probe = client.watch({ key })
  try {
    let event = await probe.next()
    while (event.done !== true && event.value.type !== 'ready') event = await probe.next()
    while (true) {
      const { cursor } = probe
      if (cursor !== '') return cursor
      await new Promise((resolve) => setTimeout(resolve, CURSOR_WAIT_MS))
    }
  } finally {
    await probe.return()
  }
}
