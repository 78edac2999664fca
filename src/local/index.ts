/**
 * `hearsay/local`: a cluster of real processes on this machine, for scripts and tests.
 *
 * @module hearsay/local
 */

export type { LocalClusterOptions, LocalNodeOptions } from './cluster-options.ts'
export { type LocalCluster, startCluster } from './local-cluster.ts'
export type { ConvergedOptions, SleepOptions, TestCluster } from './test-cluster.ts'
