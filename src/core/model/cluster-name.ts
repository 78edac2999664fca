/**
 * Matches the cluster names that users specify. An earlier version included the quotes or the carriage return from a
 * settings file in the name. Such a cluster keeps its name, which all its nodes have stored, so `prod` also matches the
 * cluster `"prod"`.
 */

export const CLUSTER_DEFAULT = 'hearsay'

/** Strips surrounding quotes and a trailing carriage return. */
export function bareClusterName(name: string): string {
  return name.replace(/^["']|["'\r]+$/g, '')
}

/** Returns `known` if the user means that cluster, or gives no name; otherwise the given name. */
export function clusterNamed(given: string | undefined, known: string): string {
  return given === undefined || bareClusterName(given) === bareClusterName(known) ? known : given
}
