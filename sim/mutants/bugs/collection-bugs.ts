/** Bugs in garbage collection and expiry, and in the rules that keep deleted values from reappearing afterwards. */

import type { Mutant } from './mutant.ts'

const AWAY = 'away'

export const COLLECTION_BUGS: readonly Mutant[] = [
  {
    id: 'zero-for-unknown-when-safe',
    checker: 'I7',
    text: 'The safety check of a pull treats an origin that the requester does not know as seen.',
    scenario: AWAY,
    file: 'src/core/sync/pull-responder.ts',
    find: 'return versionVector.every(([origin, time]) => requesterVector.get(origin) >= Math.min(time, floor));',
    replace:
      'return versionVector.every(([origin, time]) => requesterVector.get(origin) >= Math.min(time, floor) || !pull.versionVector.some(([one]) => one === origin));',
  },
  {
    id: 'safe-not-tested',
    checker: 'I7',
    text: 'A responder serves a pull although it may have collected tombstones that the requester never received.',
    scenario: AWAY,
    file: 'src/core/sync/pull-responder.ts',
    find: 'if (isFirst && mustBeSafe(pull) && !this.#isSafeFor(pull)) {',
    replace: 'if (pull === undefined) {',
  },
  {
    id: 'unsafe-taken-for-safe',
    checker: 'I3',
    text: 'A requester whose pull is unsafe sends another pull instead of reconciling.',
    scenario: AWAY,
    file: 'src/core/sync/own-exchanges.ts',
    find: 'if (isSafe)',
    replace: 'if (true)',
  },
  {
    id: 'floor-not-taken-over',
    checker: 'I7',
    text: "After a reconciliation the requester does not take over the responder's collection floor, so it does not know which tombstones it may lack.",
    scenario: AWAY,
    file: 'src/core/reconcile/resolution.ts',
    find: 'options.remote.floor',
    replace: '0',
  },
  {
    id: 'floor-not-logged',
    checker: 'I7',
    text: 'A node does not log its collection floor, so after a restart it does not know which tombstones it has collected.',
    scenario: AWAY,
    file: 'src/core/state/tombstone-collector.ts',
    find: "this.#effects.append({ kind: 'floor', floor });",
    replace: ';',
  },
  {
    id: 'collected-without-members',
    checker: 'I12',
    text: 'A node collects tombstones as soon as they are on its own disk, without waiting for other members.',
    scenario: AWAY,
    file: 'src/core/membership/member-table.ts',
    find: `            if (heartbeat.viewHash !== own.viewHash)
                return undefined;
            stable = Math.min(stable, heartbeat.localStableTime);`,
    replace: '',
  },
  {
    id: 'joining-without-floor',
    checker: 'I7',
    text: 'A joining node does not take over the collection floor of its source.',
    scenario: AWAY,
    file: 'src/core/sync/own-exchanges.ts',
    find: "const floor = claim.scope === 'all' ? end.floor : 0;",
    replace: 'const floor = 0;',
  },
  {
    id: 'mine-never-dead',
    checker: 'I7',
    text: 'A reconciliation keeps entries that the responder has seen deleted.',
    scenario: AWAY,
    file: 'src/core/reconcile/resolve-key.ts',
    find: "own?.kind === 'live' && remoteCovers(valueVersionOf(own)) ? undefined : own",
    replace: 'own',
  },
  {
    id: 'both-values-lose',
    checker: 'I2',
    text: 'A reconciliation removes both values of a key if one side has lost the newer one in a damaged log.',
    scenario: AWAY,
    file: 'src/core/reconcile/resolve-key.ts',
    find: 'if (wouldBothLose)',
    replace: 'if (false)',
  },
  {
    id: 'theirs-never-dead',
    checker: 'I2',
    text: 'A reconciliation restores entries that the requester has seen deleted.',
    scenario: AWAY,
    file: 'src/core/reconcile/resolve-key.ts',
    find: 'if (remote === undefined || ownCovers(valueVersionOf(remote)))',
    replace: 'if (remote === undefined)',
  },
  {
    id: 'expired-dropped-at-once',
    checker: 'I7',
    text: 'A node collects expired values immediately, before all members have seen the expiry.',
    file: 'src/core/state/tombstone-collector.ts',
    find: 'this.counters.entriesExpired += lapsed.length;',
    replace: `for (const { key } of lapsed) this.#state.store.clear(key);
        this.counters.entriesExpired += lapsed.length;`,
  },
  {
    id: 'expiry-never-noticed',
    checker: 'I18',
    text: 'Nodes do not notice expired values.',
    file: 'src/core/state/tombstone-collector.ts',
    find: `if (store.nextExpiry > this.#state.unixMs(now))
            return;`,
    replace: 'return;',
  },
  {
    id: 'deletes-kept',
    checker: 'I18',
    text: 'Tombstones stay after all members have seen them.',
    file: 'src/core/state/tombstone-collector.ts',
    find: 'this.#state.store.startCollecting(collection);',
    replace: '',
  },
  {
    id: 'expired-is-read',
    checker: 'I18',
    text: 'Reads return an expired value until a tick notices its expiry.',
    file: 'src/core/values/visible-entries.ts',
    find: 'return this.#state.noticeExpired(entry, now()) ? removalEvent(entry, entry.expiresAt) : entry;',
    replace: 'return entry;',
  },
  {
    id: 'grave-of-its-write',
    checker: 'I10',
    text: 'A node collects an expiring value by the time of its write instead of its expiry.',
    file: 'src/core/model/entry.ts',
    find: 'Math.max(time, hlcFromUnixMs(expiresAt))',
    replace: 'time',
  },
]
