/** The operator commands that name the voters, for `Admin` and for an embedded node. */

import type { CallOptions } from './calls/call-options.ts'
import type { Flexible } from './calls/flexible.ts'

/** Only odd numbers of distinct voters are allowed, since one more voter would tolerate no additional failure. */
export function isVoterCount(names: readonly string[]): boolean {
  return [1, 3, 5, 7].includes(names.length) && new Set(names).size === names.length
}

/** Options of `setVoters`. */
export interface VotersOptions extends CallOptions {
  /**
   * Replaces the existing voters after a majority of their disks was lost. All leases end, their saved state is lost,
   * and leases and agreed calls pause for 78 s. Stop the former voters first, or both sets can grant the same lease.
   */
  readonly again?: boolean | undefined
}

/** The commands of an operator that name the voters of a cluster. */
export interface VoterCommands {
  /**
   * Names the 1, 3, 5 or 7 members that decide on leases and agreed calls. These voters are fixed: they never change
   * automatically. If the cluster has automatic voters, these members replace them, and all leases and saved state are
   * kept. Resolves when all new voters have stored the change.
   *
   * Fails with `ERR_NOT_ALLOWED` if the cluster has different fixed voters. `ERR_NO_SUCH_MEMBER` means that a name is
   * unknown, and `ERR_TIMEOUT` that a member did not respond; nothing has changed unless the error has `maybeApplied`. If the node has ever
   * seen automatic voters, even a repeated call needs a quorum. An embedded node waits until `timeout`, by default
   * without a limit, and then finishes the attempt in progress.
   *
   * A node that a seed rejects names no first voters: a client gets `ERR_NO_VOTERS`, and an embedded node waits. On a node
   * that is merely cut off from its cluster, this call can create a second set of voters.
   */
  setVoters(names: readonly string[], options?: Flexible<VotersOptions>): Promise<void>
  /**
   * Lets the cluster choose its voters from now on, so that they follow its membership. Leases and saved state are kept. A
   * cluster without voters names its first ones. `ERR_TIMEOUT`: too few voters answered, and unless the error has
   * `maybeApplied`, nothing has changed. `ERR_NO_MAJORITY`: the cluster cannot select its first voters yet.
   * `ERR_NO_VOTERS`: it never will, because a seed rejects the node.
   */
  autoVoters(options?: Flexible<CallOptions>): Promise<void>
  /**
   * Replaces the voter `former` with the member `next`, and resolves once `next` is voting. Fails with
   * `ERR_NO_SUCH_MEMBER` if `former` is not a voter. After `ERR_NO_MAJORITY`, `next` or too many of the other voters were absent,
   * and nothing has changed. After `ERR_TIMEOUT`, `next` has become a voter, but is still recovering its predecessor's
   * promises from the others.
   */
  replaceVoter(former: string, next: string, options?: Flexible<CallOptions>): Promise<void>
}
