/**
 * Compression of the links between nodes, with permessage-deflate (RFC 7692). Both directions keep their context from
 * frame to frame, which shrinks even heartbeats to a fifth.
 *
 * The extension is negotiated before the other side has identified itself, and ws has no option to delay its use. This
 * file therefore uses one internal of ws. `test/transport/compression.test.ts` fails if that changes.
 */

import type { PerMessageDeflateOptions, WebSocket } from 'ws'

/** Higher levels take twice the time, and save about a tenth more. */
export const DEFLATE: PerMessageDeflateOptions = { threshold: 0, zlibDeflateOptions: { level: 1 } }

const EXTENSION = 'permessage-deflate'

interface Internals {
  /** Both the sender and the receiver look the extension up here for each frame. */
  readonly _extensions?: Record<string, unknown>
}

/**
 * Makes an open WebSocket send plain frames, and treat a compressed one as a protocol error. Returns the function that
 * ends this, or `undefined` if compression was not negotiated.
 */
export function holdCompression(ws: WebSocket): (() => void) | undefined {
  const extensions = (ws as Internals)._extensions
  const deflate = extensions?.[EXTENSION]
  if (extensions === undefined || deflate === undefined) return undefined
  delete extensions[EXTENSION]
  return () => {
    extensions[EXTENSION] = deflate
  }
}
