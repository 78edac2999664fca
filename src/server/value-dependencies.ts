/**
 * Tells a client on which writes the merged values in its replies depend, so that its reads stay monotonic at another node.
 *
 * A plain value is one write, and a node that covers its version has it. A merged value combines the writes of many runs, but its
 * version names only the latest one. None of the others is newer than that version. So the session sends the node's latest write
 * of every run, capped at the time of that version, and the client adds them to its causal context.
 */

import { CausalContext } from '../core/model/causal-context.ts'
import type { Entry } from '../core/model/entry.ts'
import { isHiddenKey } from '../core/model/hidden-key.ts'
import type { VectorEntries } from '../core/model/version-vector.ts'
import type { HostReads } from '../host/host-api.ts'
import type { Reply } from '../wire/client/messages.ts'

type Reads = Pick<HostReads, 'hasMergedValues' | 'isMerged' | 'newestWrites'>

export class ValueDependencies {
  readonly #reads: Reads
  /** The writes that have been reported to the client on this link. */
  readonly #told = new CausalContext()
  /** The latest version of a merged value in the replies that have not been sent yet, HLC; 0 without one. */
  #shownUpTo = 0

  constructor(reads: Reads) {
    this.#reads = reads
  }

  /** Call this for each reply. Events go to `noteEntries`, before they are abridged. */
  noteReply(reply: Reply): void {
    if (!this.#reads.hasMergedValues) return
    if (reply.kind === 'entry' && reply.entry !== undefined) this.#noteEntry(reply.entry)
    else if (reply.kind === 'parts') this.#noteTime(reply.version?.time ?? 0)
    else if (reply.kind === 'written' && reply.results !== undefined) this.#noteTime(reply.version.time)
    else if (reply.kind === 'counted') this.#noteVersions(reply.seen)
    else if (reply.kind === 'page') {
      this.noteEntries(reply.entries)
      this.#noteVersions(reply.passed)
    }
  }

  noteEntries(entries: readonly Entry[]): void {
    if (!this.#reads.hasMergedValues) return
    for (const entry of entries) this.#noteEntry(entry)
  }

  /** The message that must precede the noted replies; `undefined` if the client knows all their dependencies. */
  takeNotice(): Reply | undefined {
    const upTo = this.#shownUpTo
    if (upTo === 0) return undefined
    this.#shownUpTo = 0
    const news = new CausalContext()
    for (const [origin, latest] of this.#reads.newestWrites()) {
      const version = { origin, time: Math.min(latest, upTo) }
      if (this.#told.includes(version)) continue
      this.#told.note(version)
      news.note(version)
    }
    return news.isEmpty ? undefined : { kind: 'dependencies', id: 0, writes: news.toEntries() }
  }

  /** The client drops its causal context after `ERR_BEHIND`, so it must be told everything again. */
  forget(): void {
    this.#told.forget()
  }

  #noteEntry({ key, time }: Entry): void {
    // The event of a removed element has the version of the element, which is older than the removal.
    if (isHiddenKey(key)) this.#noteTime(Number.POSITIVE_INFINITY)
    else if (this.#reads.isMerged(key)) this.#noteTime(time)
  }

  /** These versions come without their keys, so any of them may belong to a merged value. */
  #noteVersions(versions: VectorEntries): void {
    for (const [, time] of versions) this.#noteTime(time)
  }

  #noteTime(time: number): void {
    this.#shownUpTo = Math.max(this.#shownUpTo, time)
  }
}
