/** A value may survive its delete only if the node that collected the tombstone could not have waited for its author. */

import { describe, expect, it } from 'vitest'
import type { SimNode } from '../../sim/cluster/sim-node.ts'
import { FloorsRaised } from '../../sim/oracle/floors-raised.ts'
import { Ledger } from '../../sim/oracle/ledger.ts'
import { type Entry, liveEntry, tombstone } from '../../src/core/model/entry.ts'
import type { LogRecord } from '../../src/core/protocol/log-record.ts'
import type { Input } from '../../src/core/protocol/step.ts'
import { ReplicaBench } from '../core/replica-bench.ts'

const FIRST_RUN = 'b/1/0/aaaaaaaaaa'
const SECOND_RUN = 'b/2/0/bbbbbbbbbb'
const DELETER = 'a/1/0/cccccccccc'
const OVERWRITTEN = liveEntry('k', 5, DELETER, new Uint8Array(1))
const SURVIVOR = liveEntry('k', 10, SECOND_RUN, new Uint8Array(1))
const DELETION = tombstone('k', 20, DELETER)

type Setback = 'nothing' | 'lost disk' | 'clock reset' | 'forgotten' | 'forgotten for no reason'

function writeOf(entry: Entry): LogRecord {
  return { kind: 'write', origin: entry.origin, upTo: entry.time, entries: [entry] }
}

/** The node b restarts and writes. The node a has met only its first run, and collects a newer tombstone. */
function ledgerAfter(setback: Setback): Ledger {
  const ledger = new Ledger()
  const { replica } = ReplicaBench.ready('a')
  const log = (name: 'a' | 'b', record: LogRecord): void => {
    const node = { name, host: name === 'a' ? { replica } : undefined } as SimNode
    ledger.stepped(node, { kind: 'turn' }, [{ kind: 'append', index: 0, record }], 0)
  }
  log('b', { kind: 'origin', origin: FIRST_RUN })
  log('a', { kind: 'member', origin: FIRST_RUN, address: '' })
  if (setback === 'lost disk') ledger.diskReplaced('b', { logged: [], durable: 0 })
  if (setback === 'clock reset') log('b', { kind: 'clock', to: 0 })
  if (setback === 'forgotten') ledger.stepped({ name: 'a' } as SimNode, { kind: 'forget', name: 'b' } as Input, [], 0)
  if (setback.startsWith('forgotten')) log('a', { kind: 'forgottenRuns', runs: [FIRST_RUN] })
  log('b', { kind: 'origin', origin: SECOND_RUN })
  log('b', writeOf(SURVIVOR))
  log('a', writeOf(OVERWRITTEN))
  log('a', writeOf(DELETION))
  replica.coverage.noteWrite(DELETER, DELETION.time)
  log('a', { kind: 'floor', floor: DELETION.time })
  return ledger
}

describe('the write of a run that the collecting node has not met', () => {
  it.each<Setback>(['lost disk', 'clock reset', 'forgotten'])('may survive a delete: %s', (setback) => {
    expect(ledgerAfter(setback).isCornerCase('k', SURVIVOR)).toBe(true)
  })

  it('must not survive after an ordinary restart', () => {
    expect(ledgerAfter('nothing').isCornerCase('k', SURVIVOR)).toBe(false)
  })

  it('must not survive if a node has forgotten a member without a command or a timeout', () => {
    expect(ledgerAfter('forgotten for no reason').isCornerCase('k', SURVIVOR)).toBe(false)
  })

  it('does not excuse the return of an older value', () => {
    expect(ledgerAfter('forgotten').isCornerCase('k', OVERWRITTEN)).toBe(false)
  })
})

describe('a second node that collects a tombstone without knowing the author of an older write', () => {
  /** The node a has received the write, and collects first. The node c has only the delete. */
  function maySurvive({ isForgotten }: { isForgotten: boolean }): boolean {
    const floors = new FloorsRaised()
    const a = ReplicaBench.ready('a').replica
    const c = ReplicaBench.ready('c').replica
    a.coverage.noteWrite(SURVIVOR.origin, SURVIVOR.time)
    floors.logged('a', { kind: 'member', origin: c.origin, address: '' }, a)
    if (isForgotten) floors.logged('a', { kind: 'forgottenRuns', runs: [c.origin] }, a)
    for (const replica of [a, c]) {
      replica.coverage.noteWrite(DELETER, DELETION.time)
      floors.logged(replica.options.name, { kind: 'floor', floor: DELETION.time }, replica)
    }
    return floors.mayOutlive(SURVIVOR, DELETION, DELETION.time, false)
  }

  it('may let that write survive if the first node had forgotten the second', () => {
    expect(maySurvive({ isForgotten: true })).toBe(true)
  })

  it('must not if the first node has waited for it', () => {
    expect(maySurvive({ isForgotten: false })).toBe(false)
  })
})
