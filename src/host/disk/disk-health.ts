/**
 * Decides which writes a node accepts while its disk is full, behind or failed. On a full disk, deletes may use the
 * reserve, and other writes fail. The node then drops the entries in peers' messages, keeps their heartbeats, and
 * requests no more entries; a later pull brings them. After a disk has failed for good, the node serves reads from
 * memory until it is restarted.
 */

import { HearsayError } from '../../core/errors.ts'
import type { Change } from '../../core/model/write-request.ts'
import type { Logger } from '../../core/ports.ts'
import type { Body } from '../../core/protocol/message.ts'
import type { StatusReport } from '../../core/protocol/report.ts'
import type { Input } from '../../core/protocol/step.ts'
import type { Room } from '../../storage/log/disk-space.ts'
import type { SlowCause } from './slow-disk.ts'

/** Messages whose entries go to the disk. */
const CONTENT_MESSAGES: ReadonlySet<Body['kind']> = new Set([
  'push',
  'piece',
  'entriesReply',
  'leanEntriesReply',
  'successorsReply',
] as const)
/** Messages that request such entries from a peer. */
export const REQUEST_MESSAGES: ReadonlySet<Body['kind']> = new Set([
  'pull',
  'cellsRequest',
  'sumsRequest',
  'versionsRequest',
  'entriesRequest',
  'graft',
] as const)
const ROOM_TEXTS = {
  reserve: 'The disk is full: the node accepts deletes while the reserve lasts, and refuses other writes',
  none: 'The disk is full and the reserve is used up: the node refuses all writes until space is freed',
  failed: 'The disk has failed permanently: the node serves reads from memory. Restart it on a working disk',
} as const

const SLOW_TEXTS: Readonly<Record<SlowCause, string>> = {
  sync: 'The disk is slow: a sync takes longer than a second, and writes wait for it',
  open: 'This process has reached its limit of open files and sockets: writes wait until the log can open its next file',
}

export class DiskHealth {
  /** Messages of peers whose entries were dropped. */
  contentsShed = 0
  readonly #logger: Logger
  readonly #reject: (error: HearsayError) => void
  #room: Room | 'failed' = 'ample'
  readonly #slow = new Set<SlowCause>()

  /** `reject`: fails all writes that wait for the disk. */
  constructor(logger: Logger, reject: (error: HearsayError) => void) {
    this.#logger = logger
    this.#reject = reject
  }

  get report(): StatusReport['disk'] {
    if (this.#room === 'ample') return this.#slow.size > 0 ? 'slow' : 'ok'
    return this.#room === 'failed' ? 'failed' : 'full'
  }

  get hasRoom(): boolean {
    return this.#room === 'ample'
  }

  roomChanged(room: Room): void {
    if (this.#room === 'failed') return
    this.#room = room
    if (room === 'ample') this.#logger.info({}, 'The disk has free space again: the node accepts writes')
    else this.#logger.error({ room }, ROOM_TEXTS[room])
    if (room === 'none') this.#reject(diskFull(true))
  }

  /** Records whether writes wait for this cause. */
  readonly slowed = (isSlow: boolean, cause: SlowCause): void => {
    if (isSlow) this.#slow.add(cause)
    else this.#slow.delete(cause)
    if (isSlow) this.#logger.warn({}, SLOW_TEXTS[cause])
    else
      this.#logger.info({}, cause === 'sync' ? 'The disk syncs at normal speed again' : 'The log can open files again')
  }

  /** The disk has failed, and the log rewrite to new files begins. */
  rewriteStarted(error: HearsayError): void {
    this.#logger.error({ code: error.code }, `${error.message} The node rewrites its log to new files.`)
    this.#reject(error)
  }

  /** The log rewrite has failed. */
  rewriteFailed(error: HearsayError): void {
    this.#room = 'failed'
    this.#logger.error({ code: error.code, reason: error.message }, ROOM_TEXTS.failed)
    this.#reject(error)
  }

  /** Why the node accepts no writes and no operator commands any more; `undefined` while it does. */
  get refusal(): HearsayError | undefined {
    if (this.#room !== 'failed') return undefined
    return new HearsayError(
      'ERR_DISK_FAILED',
      'the disk of the node has failed, so it serves reads only: ask another node',
    )
  }

  /** Why the node refuses these changes now; `undefined` if it accepts them. */
  refusalOf(changes: readonly Change[]): HearsayError | undefined {
    if (this.hasRoom) return undefined
    if (this.#room === 'reserve' && changes.every(({ kind }) => kind === 'delete' || kind === 'removeElement'))
      return undefined
    return this.refusal ?? diskFull(false)
  }

  /** Strips the entries from a peer's message while the disk cannot take them. */
  withoutUnstorableEntries(input: Input, isBehind: boolean): Input {
    if (input.kind !== 'message' || !CONTENT_MESSAGES.has(input.message.body.kind) || (!isBehind && this.hasRoom))
      return input
    // An empty answer adds next to nothing to the queue, and dropping it would cost the exchange a timeout.
    const { body } = input.message
    if (this.hasRoom && body.kind === 'piece' && body.entries.length === 0) return input
    this.contentsShed++
    return { ...input, message: { heartbeat: input.message.heartbeat, body: { kind: 'gossip', updates: [] } } }
  }

  /** Whether to send this message: on a full disk, the node does not request entries that it would have to drop. */
  maySend({ kind }: Body): boolean {
    return this.hasRoom || !REQUEST_MESSAGES.has(kind)
  }
}

function diskFull(maybeApplied: boolean): HearsayError {
  return new HearsayError('ERR_DISK_FULL', 'the disk of the node is full', { maybeApplied })
}
