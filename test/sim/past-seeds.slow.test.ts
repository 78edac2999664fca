/**
 * Seeds that once violated an invariant and could not be shrunk, unlike those in `past-runs.slow.test.ts`. Each is stored
 * as the plan that it gave when it failed (`sim replay SEED --plan FILE`), so it keeps its faults when the generators change.
 */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { parsePlan } from '../../sim/plan/plan-text.ts'
import { runScenario } from '../../sim/scenarios/index.ts'

/** The name of a file in `past-plans/` → what its run tests. */
const TITLES: Readonly<Record<string, string>> = {
  'collected-tombstone-of-transfer':
    'I2: a full cache collects a tombstone of a transfer before an older value arrives',
  'write-lost-in-both-logs':
    'I2: a key keeps its previous value when a forgotten member returns with a write that both other logs have lost',
  'exhausted-nodes': 'I3: exhausted nodes give up the expired values that they keep for each other',
  'unexpired-at-new-member': 'I7: a reconciliation omits no value that has not expired by the clock of a new member',
  'collected-before-touch': 'I7: a full cache collects an expired value of a transfer before its touch arrives',
  'collected-during-exchange':
    'I7, I39: a tombstone is collected during an exchange, and a node stops right after a mirror has caught up',
  'parts-collect-separately':
    'I10, I42: two parts of a cluster forget each other, and collect an expired value separately',
  'early-removal-replaced':
    'I10: the removal of a shard arrives ahead of its commit, and loses to a concurrent addition',
  'early-delete-passed-on':
    'I10: a delete that one node has applied ahead of its commit reaches a watch through another',
  'pulls-from-every-peer': 'I13: a node of a large cluster starts and pulls from every peer',
  'relay-kept-in-rings': 'I14: a node of a large cluster keeps its relay for a while after a partial partition',
  'successor-replaced-again': 'I17: a pull omits a successor that the requester has, also if it is replaced again',
  'increments-outlive-set': 'I18: the increments of one side of a partition outlive the expiry that the other has set',
  'shop-starts-late': 'I19: a shop still waits for a link to another one when the run ends',
  'refused-at-first-start': 'I19: a new node that a seed has refused still compares its data with every member',
  'shop-met-late': 'I19: a partition keeps a starting shop from learning of another one until the run ends',
  'half-open-at-end': 'I19: delayed frames keep a half-open link alive until the run ends',
  'ready-while-converging': 'I19: a node becomes ready within a second after its peer has received old writes',
  'link-replaced-in-shutdown': 'I26: the new run of a peer replaces a half-open link during a shutdown',
  'outlived-field-evicted-count': 'I30: a field outlives a collected eviction, and a later addition is evicted',
  'eviction-removes-reset': 'I30: a count that was reset returns, because its run adds while the value is evicted',
  'exhausted-before-expire': 'I30: exhausted nodes sweep an expired map before its new expiry reaches them',
  'floor-ahead-during-reconciliation': 'I7: a responder whose clock is far ahead collects a removal after its snapshot',
  'correction-after-expiry':
    'I30: a node corrects a field to an earlier request, because a shorter expiry has not reached it',
  'extension-from-the-future': 'I30: a node whose clock is far ahead extends a value that has not expired elsewhere',
  'release-overtakes-request': 'I32: a range stays open if its release overtakes its request',
  'markers-at-ceiling': 'I33: clients delete three tiny values with markers while their node is at its ceiling',
  'voter-behind-relay': 'I35: a single voter grows to three with members that it reaches only through a relay',
  'decided-change-at-end': 'I35: an interrupted change of the voters is finished just before the run ends',
  'range-races-with-freeze':
    'I36: only one voter grants a range before the freeze, and its release must not be delayed',
  'late-heartbeat-in-probe': 'I37: a probe delivers a lost heartbeat late, after its clock was set forward',
  'joining-heartbeat-at-new-hub': 'I37: a sole hub loses its disk, and hears of a shop as if it were still joining',
  'joining-heartbeat-at-merge': 'I37: two clusters merge, and one knows a member only from the time of its join',
  'write-ahead-not-durable': 'I37: a write ahead of the clock is not durable at the next heartbeat',
  'stop-before-partition': 'I37: two of four nodes are a majority, because a third has just stopped without a disk',
  'holder-met-after-forgetting': 'I37: a node meets a new member that has the writes of a forgotten one',
  'deleted-count-during-merge': 'I38: a watch sees no deleted count while a reconciliation is merged',
  'mirror-keeps-returned-value': 'I39: a deleted value reappears at one node, and a mirror takes it along to another',
  'very-slow-link': 'I39: changes wait on a link of 234 bytes per second',
  'expiry-with-lower-version': 'I39: a resumed watch reports an expiry with a lower version than the value had',
  'wrong-clock-of-relayed-voter': 'I45, I46: voters without links to each other shorten a range that is years ahead',
  'first-voter-on-slow-line': 'I45: a shop on a slow line leaves the change of the voters to its hub',
  'change-led-over-slow-line': 'I45: a node that changes the voters does not fill its slow line with repeated requests',
  'clock-in-envelope': 'I46: a member contradicts the clock of a starting node through a relay',
  'future-entry-at-start':
    'I46: an entry from the future in its log does not make a node believe a clock that is ahead',
  'relayed-clock-rechecked': 'I47: a shop probes a relayed member whose clock was set back within a bounded time',
  'write-during-transfer': 'I49: a write replaces a transferred entry that the version vector does not cover yet',
}

for (const [name, title] of Object.entries(TITLES)) {
  it(title, async () => {
    const plan = parsePlan(readFileSync(join(import.meta.dirname, 'past-plans', `${name}.json`), 'utf8'))
    const { violation } = await runScenario(undefined, plan)
    expect(violation).toBeUndefined()
  })
}
