/** The WebSocket client with which the views read and watch keys, and its connection state. */

import { type Context, createContext } from 'preact'
import { useContext, useEffect, useMemo, useState } from 'preact/hooks'
import { connectWithoutLeases, type LeaselessClient } from '../../client/client.ts'
import { bytes } from '../../client/codecs/codec.ts'
import { CLIENT_LINK } from '../../client/connection/connection.ts'
import type { HearsayError } from '../../core/errors.ts'
import { createWebSocketTransport } from '../../transport/browser-transport.ts'
import type { Identity } from './identity.ts'
import { type Polled, type PollOptions, type Read, usePolled } from './use-polled.ts'

export type PageClient = LeaselessClient<Uint8Array>

interface PageAccess extends Omit<PageConnection, 'failure'>, Identity {
  /** Roughly how far the clock of the cluster is ahead of the browser's. */
  readonly aheadMs: number
}

/** Provided for the duration of one sign-in. */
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
    const transport = createWebSocketTransport(CLIENT_LINK)
    const made: PageClient = connectWithoutLeases({ transport }, url, {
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

/** Polls the node that the page names. The answers of another node are discarded, also if it has the same address. */
export function useNodeRead<T>(read: Read<T>, options: PollOptions): Polled<T> {
  const { client, node, connectCount } = useContext(Access)
  const wake = useMemo(() => ({}), [connectCount, options.wake])
  return usePolled(connectCount === 0 ? undefined : read, {
    ...options,
    question: [client, node, ...options.question],
    wake,
  })
}
