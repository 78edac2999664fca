/** The entries of `docs/troubleshooting.md` to which findings lead, by their anchors. A test checks that each exists. */

export const SYMPTOMS = [
  'a-certificate-or-token-expires',
  'a-clock-is-ahead-or-behind',
  'a-data-file-is-lost',
  'a-disk-has-failed',
  'a-disk-is-slow-full-or-has-failed',
  'a-limit-is-below-the-data',
  'a-member-cannot-catch-up',
  'a-member-is-dead-or-has-stopped',
  'a-member-is-out-of-sync',
  'a-member-is-reached-neither-directly-nor-through-a-relay',
  'a-node-cannot-listen-on-its-port',
  'a-node-cannot-reach-its-seeds',
  'a-node-does-not-answer',
  'a-node-has-rejected-a-changed-secret-file-or-certificate',
  'a-node-refuses-to-start-without-a-secret',
  'a-node-is-not-ready',
  'a-node-may-be-cut-off-from-the-cluster',
  'a-node-refuses-writes-because-of-its-clock',
  'a-prefix-is-not-a-pattern',
  'a-process-may-open-too-few-files',
  'a-seed-leads-to-another-cluster',
  'a-seed-refuses-a-node',
  'a-voter-is-not-alive-or-does-not-vote',
  'counters-grow-with-every-start-of-a-node',
  'every-user-can-read-the-secret-file',
  'leases-or-saved-states-reach-their-limit',
  'memory-is-exhausted',
  'memory-is-nearly-full-or-writes-are-refused',
  'no-voters-are-set',
  'reads-may-be-stale',
  'renewed-values-lack-the-memory-for-a-partition',
  'the-backlog-waits-for-a-member',
  'the-cluster-remembers-too-many-starts',
  'the-data-folder-cannot-be-used',
  'the-disk-is-full',
  'the-heap-is-nearly-full',
  'the-history-has-gaps-or-is-not-recorded',
  'the-log-is-damaged',
  'the-network-is-partitioned',
  'the-nodes-evict-different-prefixes',
  'the-nodes-have-different-secrets',
  'the-nodes-run-different-versions',
  'the-option-voters-names-other-nodes',
  'there-is-no-quorum',
  'there-is-only-one-voter-or-voters-have-no-disk',
  'values-that-were-renewed-with-touch-have-ended',
  'writes-are-slow',
] as const

export type Symptom = (typeof SYMPTOMS)[number]

/** The link to an entry, relative to the root of the package or repository. */
export function linkTo(symptom: Symptom): string {
  return `docs/troubleshooting.md#${symptom}`
}
