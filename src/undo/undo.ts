/** An undo says, from the history alone, what a key would hold without its selected changes. */

import type { ListedRevision } from '../client/revision-list.ts'
import type { GapReport } from '../core/history/gap-report.ts'
import { mayMissLaterChanges } from './gaps.ts'
import { KeyWalk } from './key-walk.ts'
import type { DeadEnd, Rewind } from './rewind.ts'
import type { Selection } from './selection.ts'

interface KeyFacts {
  /** The latest revision of the key. */
  readonly latest: Pick<ListedRevision, 'key' | 'storedKey' | 'version' | 'after' | 'isAgreed'>
  /** Any revision of the key is of an agreed write. The holder of a lock may have renewed it with a plain one. */
  readonly wasAgreed: boolean
  /** A gap follows the latest revision. */
  readonly mayMissChanges: boolean
}

export type PossibleUndo = KeyFacts & Rewind
export type Undo = PossibleUndo | (KeyFacts & DeadEnd)

/** Yields an undo for each key with a selected change. */
export async function* undosOf(
  revisions: AsyncIterable<ListedRevision>,
  selection: Selection,
  report: GapReport,
): AsyncIterableIterator<Undo> {
  let walk: KeyWalk | undefined
  for await (const revision of revisions) {
    if (walk?.latest.key !== revision.key) {
      if (walk !== undefined) yield* undoOf(walk, report)
      walk = new KeyWalk(revision, selection, report)
    }
    walk.add(revision)
  }
  if (walk !== undefined) yield* undoOf(walk, report)
}

function* undoOf(walk: KeyWalk, report: GapReport): Iterable<Undo> {
  const result = walk.finish()
  if (result === undefined) return
  const { key, storedKey, version, after, isAgreed, atMs } = walk.latest
  yield {
    ...result,
    latest: { key, storedKey, version, after, isAgreed },
    wasAgreed: walk.wasAgreed,
    mayMissChanges: mayMissLaterChanges(report, key, atMs),
  }
}
