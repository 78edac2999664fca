/**
 * Notices that the client of a lease holder has reached another cluster than the one that granted the lease. Nodes that
 * all restart without their data found a new cluster, which knows nothing of the lease and can grant it 4 s later.
 * Ending a lease early never gives it two holders.
 */

import { hasCommon } from '../../core/lifecycle/cluster-identity.ts'
import type { OriginId } from '../../core/model/origin.ts'
import type { LinkObserver, ReconnectingLink } from './reconnecting-link.ts'

/** `granters`: the founders of the cluster that granted the lease. Returns a function that ends the observation. */
export function onOtherCluster(link: ReconnectingLink, granters: readonly OriginId[], found: () => void): () => void {
  const observer: LinkObserver = {
    isUrgent: true,
    isIdle: () => false,
    changed() {
      const founders = link.node?.founders ?? []
      // A joining node may belong to either cluster. It sends another hello once it knows.
      const areKnown = founders.length > 0 && granters.length > 0
      if (areKnown && !hasCommon(founders, granters)) found()
    },
  }
  link.observers.add(observer)
  return () => void link.observers.delete(observer)
}
