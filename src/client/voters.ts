/** The operator commands that name the voters, for `Admin` and for an embedded node. */

import type { CallOptions } from './calls/call-options.ts'

/** Only odd numbers of distinct voters are allowed, since one more voter would tolerate no additional failure. */
export function isVoterCount(names: readonly string[]): boolean {
  return [1, 3, 5, 7].includes(names.length) && new Set(names).size === names.length
}

/** Options of `setVoters`. */
export interface VotersOptions extends CallOptions {
  /**
   * Names voters although the cluster has some, after a majority of their disks was lost. All leases end, their saved state
   * is lost, and leases and agreed calls pause for 78 s.
   */
  readonly again?: boolean | undefined
}

/** The commands of an operator that name the voters of a cluster. */
export interface VoterCommands {
  /**
   * Names the members that decide on leases and agreed calls: 1, 3, 5 or 7 of them. These voters are fixed: they never
   * change by themselves. If the cluster has named its own voters, their seats move to these members with all leases and
   * saved state. Resolves when all of them have it on disk. `ERR_NOT_ALLOWED`: the cluster has other fixed voters.
   * `ERR_NO_SUCH_MEMBER`, `ERR_TIMEOUT`: some member did not answer, and unless the error has `maybeApplied`, nothing has
   * changed. If the node has ever seen automatic voters, a repeated call needs a quorum too. An embedded node waits until
   * `timeout`, by default without a limit, and then finishes the attempt that it has begun.
   */
  setVoters(names: readonly string[], options?: VotersOptions): Promise<void>
  /**
   * Lets the cluster choose its voters from now on, so that they follow its membership. Leases and saved state are kept. A
   * cluster without voters names its first ones. `ERR_TIMEOUT`: too few voters answered, and unless the error has
   * `maybeApplied`, nothing has changed. `ERR_NO_VOTERS`: the cluster could not name its first voters.
   */
  autoVoters(options?: CallOptions): Promise<void>
  /**
   * The member `next` takes the seat of the voter `former`. Resolves when it votes. `ERR_NO_SUCH_MEMBER`: `former` is no
   * voter. `ERR_NO_MAJORITY`: too few of the other voters answer, and nothing has changed. `ERR_TIMEOUT`: `next` has
   * the seat, and still asks the other voters what the seat has promised.
   */
  replaceVoter(former: string, next: string, options?: CallOptions): Promise<void>
}
