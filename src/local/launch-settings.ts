/** What a local cluster tells its nodes besides their options. It is private to one version, and passed as JSON. */

import type { DashboardSettings } from '../diagnosis/cluster-views.ts'

export const LAUNCH_VARIABLE = 'HEARSAY_LOCAL_NODE'

export interface LaunchSettings {
  readonly dashboard?: DashboardSettings | undefined
  /** No node has used the address before, so no former peer can bring voters. */
  readonly isAddressNew?: boolean
  /** The nodes beyond a partition, which the node refuses from its first moment. */
  readonly refused?: readonly string[]
  /** The folder to remove if the owner of the cluster ends without doing so. */
  readonly temporaryFolder?: string | undefined
}

/** A message to the process of a node. A pause lasts as long as its file exists. */
export type NodeOrder = { readonly kind: 'stop' } | { readonly kind: 'pause'; readonly file: string }

export function launchSettingsIn(env: Readonly<Record<string, string | undefined>>): LaunchSettings | undefined {
  const text = env[LAUNCH_VARIABLE]
  return text ? JSON.parse(text) : undefined
}
