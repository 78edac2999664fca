/** I49: a write replaces the newest one that its node has received, even if the version vector does not cover it yet. */

import { expect, it } from 'vitest'
import { Ledger } from '../../sim/oracle/ledger.ts'
import { Overwrites } from '../../sim/oracle/overwrites.ts'
import { type Entry, removalEvent } from '../../src/core/model/entry.ts'
import { ReplicaBench } from '../core/replica-bench.ts'

/** The nodes a and b write one key in turn, without a link. Returns the entry that counts as replaced by b. */
function replacedEntry({ isShownByTransfer }: { isShownByTransfer: boolean }): Entry | undefined {
  const a = ReplicaBench.ready('a')
  const b = ReplicaBench.ready('b', { wallMs: a.wallMs + 1_000 })
  const overwrites = new Overwrites(new Ledger())
  const notify = ({ replica }: ReplicaBench, entries: Entry[]) =>
    overwrites.stepped(replica, [{ kind: 'notify', entries }])
  a.write('k', 'first')
  notify(a, a.shown)
  if (isShownByTransfer) notify(b, a.shown)
  b.write('k', 'second')
  const [overwrite = expect.unreachable()] = notify(b, b.shown)
  return overwrite.replaced
}

it('counts an entry as replaced if a transfer has shown it ahead of the commit', () => {
  expect(replacedEntry({ isShownByTransfer: true })?.origin).toMatch(/^a\//)
})

it('does not count an entry that the node has never shown', () => {
  expect(replacedEntry({ isShownByTransfer: false })).toBeUndefined()
})

it.each([true, false])('knows whether a reconciliation had removed the replaced entry: %s', (isRemoved) => {
  const a = ReplicaBench.ready('a')
  const overwrites = new Overwrites(new Ledger())
  const notify = (entries: Entry[]) => overwrites.stepped(a.replica, [{ kind: 'notify', entries }])
  a.write('k', 'first')
  const [first = expect.unreachable()] = a.shown.splice(0)
  notify([first])
  if (isRemoved) notify([removalEvent(first, undefined)])
  a.write('k')
  expect(notify(a.shown)).toMatchObject([{ replaced: first, wasShownAbsent: isRemoved }])
})
