/** I49: the history has no silent gaps. The checker applies to plans with a `history`. */

import { gapReport, type NodeGap } from '../../../src/core/history/gap-report.ts'
import { overlaps } from '../../../src/core/history/manifest.ts'
import { decodeRevision, type KeyState, type Revision } from '../../../src/core/history/revision.ts'
import { isCacheKey } from '../../../src/core/model/cache-keys.ts'
import { compareBytes, type Entry, isExpired } from '../../../src/core/model/entry.ts'
import { isRevisionKey } from '../../../src/core/model/history-key.ts'
import { unixMsFromHlc } from '../../../src/core/model/hybrid-clock.ts'
import { nameOf } from '../../../src/core/model/origin.ts'
import type { Effect, Input, Now } from '../../../src/core/protocol/step.ts'
import type { Replica } from '../../../src/core/replica.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import { AGREED_PREFIX } from '../../faults/node/agreed-calls.ts'
import { Violation } from '../../history/violation.ts'
import { type Checker, type Handles, isMerged, serving } from '../../oracle/checker.ts'
import { type Overwrite, Overwrites } from '../../oracle/overwrites.ts'
import { SceneChecker } from '../../oracle/scene-checker.ts'
import { versionKey } from '../../oracle/wiped-writes.ts'

interface Write extends Overwrite {
  /** The time of its node, in Unix ms. */
  readonly atMs: number
}

export class KeyHistory extends SceneChecker implements Checker {
  readonly id = 'I49'
  readonly rule =
    'each surviving put or delete under the history prefixes has exactly one revision, with its old and new value, unless a gap is reported'
  readonly needsWholeCluster = true
  readonly handles: Handles = { effects: this.scene.plan.history === undefined ? [] : ['notify'] }
  readonly #overwrites = new Overwrites(this.scene.ledger)
  readonly #writes: Write[] = []

  stepped({ host }: SimNode, _now: Now, _input: Input, effects: readonly Effect[]): void {
    if (host === undefined) return
    const atMs = unixMsFromHlc(host.replica.state.clock.last)
    for (const write of this.#overwrites.stepped(host.replica, effects))
      if (this.scene.plan.history?.prefixes.some((prefix) => write.entry.key.startsWith(prefix)))
        this.#writes.push({ ...write, atMs })
  }

  finish(): void {
    const writes = this.#writes.filter(({ entry }) => !isMerged(this.scene, entry.key))
    if (writes.length === 0) return
    for (const { replica } of serving(this.scene.nodes)) this.#check(replica, writes)
  }

  #check(replica: Replica, writes: readonly Write[]): void {
    const revisions = revisionsByVersion(replica)
    const gapsByKey = new Map<string, readonly NodeGap[]>()
    for (const write of writes) {
      const { entry } = write
      const found = revisions.get(versionKey(entry)) ?? []
      const fail = (what: string): never => {
        throw new Violation(
          this,
          `${replica.options.name} has ${what} for the write of ${entry.key} at ${entry.time} of ${entry.origin}`,
        )
      }
      if (found.length > 1) fail(`${found.length} revisions`)
      if (found.some((revision) => !this.#describes(revision, write))) fail('a revision with wrong values')
      if (found.length > 0 || !replica.coverage.versionVector.covers(entry) || !this.#isChangeOfClient(write)) continue
      const gaps = gapsByKey.getOrInsertComputed(entry.key, () => gapReport(replica, entry.key).gaps)
      if (!gaps.some((gap) => this.#explains(gap, write))) fail('neither a revision nor a gap')
    }
  }

  #describes({ key, before, after }: Revision, write: Write): boolean {
    const { entry, replaced } = write
    if (key !== entry.key || !isStateOf(after, entry)) return false
    if (isStateOf(before, replaced) || (before.kind === 'absent' && this.#mayHaveBeenAbsent(write))) return true
    // Where nodes may disagree about a key, the version vector does not tell which value the writer had.
    return this.scene.ledger
      .writesOf(key)
      .some((one) => isStateOf(before, one) && this.scene.ledger.isCornerCase(key, one))
  }

  /** Agreed reads write a value back unchanged, and evictions look like deletes. */
  #isChangeOfClient(write: Write): boolean {
    const { entry, replaced } = write
    if (entry.kind === 'tombstone' && isCacheKey(this.scene.plan.memory?.evictPrefixes ?? [], entry.key)) return false
    if (!entry.key.startsWith(AGREED_PREFIX)) return true
    if (entry.kind === 'live') return replaced?.kind !== 'live' || compareBytes(entry.value, replaced.value) !== 0
    return replaced?.kind === 'live' && !this.#mayHaveBeenAbsent(write)
  }

  #mayHaveBeenAbsent({ replaced, wasShownAbsent, atMs }: Write): boolean {
    if (wasShownAbsent) return true
    return (
      replaced !== undefined && [replaced, ...this.scene.ledger.touchesOf(replaced)].some((one) => isExpired(one, atMs))
    )
  }

  /** A gap counts only if its cause can have occurred, or a node could report one for everything. */
  #explains(gap: NodeGap, { entry, atMs }: Write): boolean {
    const { plan } = this.scene
    const author = nameOf(entry.origin)
    const mayExpire = plan.history?.keepMs !== undefined || this.scene.wasAnyClockFarAhead
    if (!overlaps(gap, atMs, atMs)) return false
    if (gap.cause === 'dropped') return plan.memory !== undefined
    if (gap.node !== author) return false
    if (gap.cause === 'unrecorded') return mayExpire || plan.history?.exceptAt === author
    if (gap.cause === 'expired') return mayExpire
    return gap.cause === 'disk' || (gap.cause === 'memory' && plan.memory !== undefined)
  }
}

function revisionsByVersion({ store, state }: Replica): ReadonlyMap<string, readonly Revision[]> {
  const revisions = new Map<string, Revision[]>()
  for (const entry of store.all()) {
    if (entry.kind !== 'live' || !isRevisionKey(entry.key) || isExpired(entry, unixMsFromHlc(state.clock.last)))
      continue
    const revision = decodeRevision(entry.value, entry.origin)
    if (revision !== undefined) revisions.getOrInsert(versionKey(revision.version), []).push(revision)
  }
  return revisions
}

function isStateOf({ kind, value }: KeyState, entry: Entry | undefined): boolean {
  return entry?.kind === 'live' ? kind === 'plain' && compareBytes(value, entry.value) === 0 : kind === 'absent'
}
