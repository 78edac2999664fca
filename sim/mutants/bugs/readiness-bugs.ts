/** Bugs of readiness. Each breaks a rule of `src/core/lifecycle/README.md`. */

import type { Mutant } from './mutant.ts'

const COMMON = { checker: 'I19', scenario: 'stuck-source', file: 'src/core/lifecycle/readiness.ts' }

export const READINESS_BUGS: readonly Mutant[] = [
  {
    ...COMMON,
    id: 'ready-after-one-member',
    rule: 'peers',
    text: 'A starting node is ready when it has compared with one of its peers.',
    find: 'if (linked.has(name))',
    replace: 'if (linked.has(name)) return this.#antiEntropy.compared.size === 0; if (false)',
  },
  {
    ...COMMON,
    id: 'ready-before-links',
    rule: 'reach',
    text: 'A starting node does not wait for links to the members that it learned of from its seed.',
    find: 'nowMs < this.#linkDeadlineMs(member)',
    replace: 'false',
  },
  {
    ...COMMON,
    id: 'ready-despite-heartbeats',
    rule: 'announced',
    text: 'A starting node is ready although heartbeats announce writes that it lacks.',
    find: 'this.#hasWritesOf(first) && this.#lagMs(heartbeat) <= BUSY_LAG_MS_MAX',
    replace: 'true',
  },
  {
    ...COMMON,
    id: 'ready-with-old-copy',
    rule: 'recent',
    text: 'A starting node becomes ready after a transfer that began too long ago.',
    find: 'now.monoMs - this.#roundStartedMs > this.#roundMsMax',
    replace: 'false',
  },
  {
    ...COMMON,
    id: 'established-by-newcomer',
    rule: 'established',
    text: 'A new node is established when it has caught up with another new node.',
    scenario: 'wrong-secret',
    file: 'src/core/sync/anti-entropy.ts',
    find: 'this.hasComparedWithEstablished ||= wasEstablished',
    replace: 'this.hasComparedWithEstablished = true',
  },
  {
    id: 'refused-returner-never-serves',
    rule: 'refused',
    checker: 'I19',
    text: 'A node that restarts behind a captive portal serves nothing until its line is back.',
    file: 'src/core/lifecycle/startup.ts',
    find: 'seeds.isRefused && isNew',
    replace: 'seeds.isRefused',
  },
  {
    id: 'refused-returner-is-ready',
    rule: 'refused',
    checker: 'I19',
    text: 'A node that restarts with a wrong secret is ready, so a rolling update continues.',
    file: 'src/core/lifecycle/startup.ts',
    find: 'seeds.isStillRefused(nowMs)',
    replace: 'false',
  },
  {
    id: 'member-counts-as-foreign',
    rule: 'established',
    checker: 'I33',
    text: 'New nodes stay unready, and hold back their memory limits, because a member has rejected them earlier.',
    scenario: 'sessions',
    file: 'src/core/membership/seed-table.ts',
    find: '!this.#isPeerAddress(seed)',
    replace: 'true',
  },
  {
    ...COMMON,
    id: 'ready-when-exhausted',
    rule: 'exhausted',
    text: 'A node without the memory to catch up is ready during a rolling update.',
    find: 'loggedRun !== membership.members.get(name)?.heartbeat.origin',
    replace: 'true',
  },
]
