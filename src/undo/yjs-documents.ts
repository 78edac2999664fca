/** The rule `documents`: a Yjs update is deleted only together with all later changes of its document. */

import { documentOf, KEY_PREFIX } from '../adapters/yjs/piece-keys.ts'
import type { Client } from '../client/client.ts'
import { listRevisions } from '../client/revision-list.ts'
import { isSelected, type Scope } from './selection.ts'
import type { Undo } from './undo.ts'

/** Those of the undos that would delete an update which must stay. */
export async function neededUpdatesAmong(
  client: Client<Uint8Array>,
  undos: readonly Undo[],
  scope: Scope,
): Promise<ReadonlySet<Undo>> {
  const needed = new Set<Undo>()
  const isRevertible = new Map<string, boolean>()
  for (const undo of undos) {
    const document = documentOf(undo.latest.key)
    if (document === undefined || undo.target?.kind !== 'absent') continue
    if (!isRevertible.has(document))
      isRevertible.set(document, await coversAllChanges(client, document + KEY_PREFIX, scope))
    if (!isRevertible.get(document)) needed.add(undo)
  }
  return needed
}

/** Whether the revert undoes every change under `pieces` since the start of its period. */
async function coversAllChanges(
  client: Client<Uint8Array>,
  pieces: string,
  { prefix, selection, report }: Scope,
): Promise<boolean> {
  const hasGap = report.gaps.some((gap) => gap.toMs >= selection.fromMs && pieces.startsWith(gap.prefix))
  if (hasGap || !pieces.startsWith(prefix)) return false
  for await (const revision of listRevisions(client, pieces)) {
    if (revision.atMs < selection.fromMs || revision.isRevert) continue
    if (revision.atMs > report.nowMs || !isSelected(selection, revision)) return false
  }
  return true
}
