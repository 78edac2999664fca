/**
 * Writes the reads of a program into the history, with the results and errors that its calls receive. A client may
 * retry, discard or withhold what a node has answered, so the frames on the wire say nothing about these. Only reads of
 * one key are recorded as calls, since programs may use ranges that the checkers do not understand.
 */

import { isInternalRead } from '../../src/client/calls/internal-read.ts'
import type { Client } from '../../src/client/client.ts'
import { partsOf } from '../../src/client/client-parts.ts'
import type { ReadResult } from '../../src/client/store/byte-store.ts'
import type { HearsayError } from '../../src/core/errors.ts'
import type { History } from '../history/history.ts'
import type { World } from '../time/world.ts'

/**
 * Wraps the reads of the byte store, which the client shares with its sub-stores and merged values. `answerer` returns
 * the node that has answered the latest read, which the client may have left by the time that the call resolves.
 */
export function tapReads(
  client: Pick<Client, 'node'>,
  name: string,
  { world, history }: { readonly world: World; readonly history: History },
  answerer: () => string,
): void {
  const { bytes } = partsOf(client)
  const { read, readMany, readAgreed, parts, count, scan } = bytes
  const noteFailure = <T>(result: Promise<T>): Promise<T> => {
    result.catch(({ code }: HearsayError) => {
      if (code === 'ERR_BEHIND') history.tell((listener) => listener.readFellBehind?.(name))
    })
    return result
  }
  const record = async (key: string, result: Promise<ReadResult>): Promise<void> => {
    const call = history.begin(name, client.node ?? '', { kind: 'get', atMs: world.nowMs, client: name, key })
    let code: string | undefined
    try {
      call.entry = (await result).entry
      call.node = answerer()
    } catch (error) {
      code = (error as HearsayError).code
      call.node = client.node ?? call.node
    }
    history.end(call, code === undefined ? 'ok' : 'failed', code)
  }
  // A checker ends the run by throwing from an event.
  const endRun = (violation: unknown): void =>
    world.schedule(0, () => {
      throw violation
    })

  bytes.read = (key, wantValue, options) => {
    const result = read.call(bytes, key, wantValue, options)
    if (!isInternalRead(options)) record(key, noteFailure(result)).catch(endRun)
    return result
  }
  bytes.readMany = (...given) => noteFailure(readMany.apply(bytes, given))
  bytes.readAgreed = (...given) => noteFailure(readAgreed.apply(bytes, given))
  bytes.parts = (...given) => noteFailure(parts.apply(bytes, given))
  bytes.count = (...given) => noteFailure(count.apply(bytes, given))
  bytes.scan = (...given) => {
    const pages = scan.apply(bytes, given)
    const next = pages.next.bind(pages)
    pages.next = (...wanted) => noteFailure(next(...wanted))
    return pages
  }
}
