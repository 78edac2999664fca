/**
 * I44: a mirror, a device, and a watch at a boundary show all of a batch or none of it. Mirrors and devices are checked whenever
 * they call their listeners. The watches of a plan are checked at `ready` and at each cursor, which are always boundaries.
 */

import type { Mirror } from '../../../src/client/store/store.ts'
import type { Entry } from '../../../src/core/model/entry.ts'
import type { OpenedDevice, OpenedMirror, WatchEvents } from '../../history/history.ts'
import type { Invariant } from '../../history/violation.ts'
import type { Checker } from '../../oracle/checker.ts'
import { SceneChecker } from '../../oracle/scene-checker.ts'
import { tornInEntries, tornInValues } from '../../oracle/shown-batches.ts'

export const VIEWS_SHOW_BATCHES: Invariant = {
  id: 'I44',
  rule: 'a mirror, a device, and a watch at a boundary show all of a batch or none of it',
}

interface WatchState {
  /** Identifies the watch by its connection and its number there. */
  readonly name: string
  readonly prefix: string
  /** Key → its latest event. */
  readonly entries: Map<string, Entry>
}

type View = Pick<Mirror<string>, 'subscribe' | 'entries'>

export class BatchViews extends SceneChecker implements Checker {
  readonly id: string = VIEWS_SHOW_BATCHES.id
  readonly rule: string = VIEWS_SHOW_BATCHES.rule
  /** By client. */
  readonly #watches = new Map<string, WatchState>()
  /** An error in a listener would not end the run, so the next sample reports it. */
  #finding: string | undefined

  mirrorOpened({ name, prefix, mirror }: OpenedMirror): void {
    this.#follow(`the mirror of ${name}`, mirror, (key) => key.startsWith(prefix))
  }

  deviceOpened({ name, prefixes, mirror }: OpenedDevice): void {
    const isFollowed = (key: string): boolean => prefixes.some((prefix) => key.startsWith(prefix))
    this.#follow(`the device ${name}`, mirror, (key) => isFollowed(key) && !mirror.unsent.has(key))
  }

  watched({ client, connection, watch: id, prefix, entries, ready, reset, isResumed }: WatchEvents): void {
    const name = `${connection} ${id}`
    const previous = this.#watches.get(client)
    const isContinued = previous !== undefined && (previous.name === name || isResumed)
    const watch: WatchState = { name, prefix, entries: isContinued && !reset ? previous.entries : new Map() }
    this.#watches.set(client, watch)
    for (const entry of entries) watch.entries.set(entry.key, entry)
    if (ready) this.#checkWatch(client)
  }

  cursorReceived(client: string): void {
    this.#checkWatch(client)
  }

  sample(): void {
    if (this.#finding !== undefined) throw this.broken(this.#finding)
  }

  #checkWatch(client: string): void {
    const watch = this.#watches.get(client)
    if (watch === undefined) return
    const torn = tornInEntries(this.scene, watch.entries.values(), (key) => key.startsWith(watch.prefix))
    if (torn !== undefined) throw this.broken(`the watch of ${client} shows ${torn}`)
  }

  /** A listener is called for each key of one change, and only the first of these calls needs a check. */
  #follow(reader: string, view: View, isRead: (key: string) => boolean): void {
    let isChecked = false
    view.subscribe(() => {
      if (isChecked) return
      isChecked = true
      void Promise.resolve().then(() => {
        isChecked = false
      })
      const torn = tornInValues(this.scene, view.entries(), isRead)
      if (torn !== undefined) this.#finding ??= `${reader} shows ${torn}`
    })
  }
}
