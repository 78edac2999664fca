/**
 * I22: a retried request is written once, as far as the answering node can know. If the node's version vector covers
 * the first write, the node does not write again. A conditional write is made only if its condition holds for what
 * readers see just before.
 */

import {
  compareVersions,
  compareWrites,
  type Entry,
  isExpired,
  type Version,
  valueVersionOf,
} from '../../../src/core/model/entry.ts'
import { isHistoryKey } from '../../../src/core/model/history-key.ts'
import { unixMsFromHlc } from '../../../src/core/model/hybrid-clock.ts'
import { formatIdempotencyKey } from '../../../src/core/model/idempotency-key.ts'
import { lettersOf } from '../../../src/core/model/origin.ts'
import type { Change } from '../../../src/core/model/write-request.ts'
import type { Replica } from '../../../src/core/replica.ts'
import { Violation } from '../../history/violation.ts'
import type { Checker, Scene } from '../../oracle/checker.ts'
import type { Ledger } from '../../oracle/ledger.ts'

export function idempotency(scene: Scene): Checker {
  const { ledger } = scene
  /** Idempotency key → its writes. Nodes that had not yet seen each other's write may each have written the request. */
  const written = new Map<string, Version[]>()
  /** Process → what its readers see of each key. */
  const processes = new WeakMap<object, Map<string, Entry>>()
  /** A node announces neither the entries of its log nor those that it copies while it joins. */
  const readAll = (replica: Replica): void => {
    const held = [...ledger.keys].flatMap((key) => replica.store.held(key) ?? [])
    processes.set(replica, new Map(held.map((entry) => [entry.key, entry])))
  }
  const checker: Checker = {
    id: 'I22',
    rule: 'a retried request is not written again at a node that has seen the first write, and a conditional write only happens while its condition holds',
    handles: { effects: ['notify', 'ready'] },
    replayed({ host }) {
      if (host !== undefined) readAll(host.replica)
    },
    stepped({ name, host }, _now, input, effects) {
      if (host === undefined) return
      if (effects.some(({ kind }) => kind === 'ready')) {
        readAll(host.replica)
        return
      }
      const found = processes.getOrInsertComputed(host.replica, () => new Map())
      const notices = effects
        .filter((effect) => effect.kind === 'notify')
        .filter(({ entries }) => !entries.every(({ key }) => isHistoryKey(key)))
      // The last notification is for the write itself, except that a touch has none. Earlier ones are for pulled
      // entries of these keys, which were already visible to readers.
      const latest = notices.at(-1)?.entries.at(-1)
      // A refused write may have found that a value of this node has expired.
      const isEnd = latest?.kind === 'tombstone' && Boolean(latest.expiresAt)
      // A node that evicts keys before a write logs these deletes immediately.
      const isEviction = effects.findLast(({ kind }) => kind === 'notify' || kind === 'append')?.kind === 'append'
      const isOwn =
        input.kind === 'write' &&
        !isEnd &&
        !isEviction &&
        lettersOf(latest?.origin ?? '') === lettersOf(host.replica.origin)
      const own = isOwn && !input.changes.every(({ kind }) => kind === 'touch') ? notices.pop() : undefined
      for (const { entries } of notices) for (const entry of entries) found.set(entry.key, entry)
      const last = own?.entries.at(-1)
      if (input.kind === 'write' && last !== undefined) {
        const { op, changes, options } = input
        const key = options?.idempotencyKey === undefined ? '' : formatIdempotencyKey(options.idempotencyKey)
        const versions = written.get(key) ?? []
        const former = versions.find((version) => host.replica.coverage.versionVector.covers(version))
        if (former !== undefined)
          throw new Violation(checker, `${name} writes ${last.key} again, although it has seen ${show(former)}`)
        // The version of a merged value is not that of the key's latest event.
        const plain = changes.filter((change) => !scene.history.mergedKeys.has(change.key))
        const broken = plain.find((change) => !isConditionMet(change, found.get(change.key), host.replica, ledger))
        if (broken !== undefined || effects.some((effect) => effect.kind === 'refuse' && effect.op === op))
          throw new Violation(checker, `${name} writes ${last.key}, although a condition does not hold`)
        // A removal has the version of the value that it removes, so covering that version does not imply having it.
        if (key !== '' && last.expiresAt !== 0) written.set(key, [...versions, last])
      }
      for (const entry of own?.entries ?? []) found.set(entry.key, entry)
    },
  }
  return checker
}

/** Whether the condition of a change was true when the node applied it. `shown` is the key's previous event. */
function isConditionMet({ ifVersion }: Change, shown: Entry | undefined, replica: Replica, ledger: Ledger): boolean {
  if (ifVersion === undefined) return true
  if (shown?.kind !== 'live') return ifVersion === null
  // A touch causes no event, and an expired value disappears for readers before its event is sent.
  const touches = ledger.touchesOf(shown).filter((touch) => replica.coverage.versionVector.covers(touch))
  const current = touches.reduce((a, b) => (compareWrites(a, b) < 0 ? b : a), shown as Entry)
  const nowMs = unixMsFromHlc(replica.state.clock.last)
  if (ifVersion === null) return isExpired(current, nowMs)
  // Timestamping the write may have advanced the clock into the next millisecond.
  return !isExpired(current, nowMs - 1) && compareVersions(valueVersionOf(shown), ifVersion) === 0
}

function show({ time, origin }: Version): string {
  return `version ${time} of ${origin}`
}
