/** Distinguishes a cluster that has not been started yet from one that is down. Only the latter is a failure. */

import type { HearsayError } from '../../core/errors.ts'
import { type Finding, findingsOf } from '../../diagnosis/finding.ts'
import type { NodeInspection } from '../../diagnosis/node-inspection.ts'
import { refuseIfExposed } from '../../node/exposure.ts'
import { isEveryInterface, parseListen } from '../../node/node-options.ts'
import { linkUrl } from '../../transport/link-url.ts'
import { bindError } from '../../transport/port-probe.ts'
import { variableText } from '../command/flags.ts'
import type { AccessArgs, Env } from '../io/io.ts'

interface PlannedNode {
  readonly listen: string
  readonly seeds: readonly string[]
  readonly dataDir: string | undefined
}

/** The address at which this machine reaches a node that listens at `listen`. */
export function localUrl(listen: string): string {
  const { host, port } = parseListen(listen)
  return isEveryInterface(host) ? `ws://127.0.0.1:${port}` : `ws://${listen}`
}

/** Whether the node has never run, and may start before all others: it has no seeds, or is one of them. */
export async function isBeforeFirstStart({ listen, seeds, dataDir }: PlannedNode): Promise<boolean> {
  const { host, port } = parseListen(listen)
  if (!(await canListen(host, port))) return false
  // Loaded only here, because the tools for logs are large.
  const { mayHaveLog } = await import('../../node/folder-check.ts')
  if (dataDir !== undefined && (await mayHaveLog(dataDir))) return false
  for (const seed of seeds) if (await isOwnAddress(seed, port)) return true
  return seeds.length === 0
}

/**
 * Whether a node that is not running would refuse to start without a secret. Only a warning, because the command may
 * lack a secret that the node gets from its service manager.
 */
export async function checkExposure(
  { listen, secret, secretFile }: AccessArgs & PlannedNode,
  env: Env,
): Promise<readonly Finding[]> {
  const { host, port } = parseListen(listen)
  if (!(await canListen(host, port))) return []
  try {
    await refuseIfExposed({ listen, secret, secretFile, resp: variableText('resp', env) || undefined })
    return []
  } catch (error) {
    // The check of the port reports an address that does not exist.
    if ((error as HearsayError).code !== 'ERR_INVALID_ARGUMENT') return []
    const what = 'no secret is set, so a node refuses to listen on the network'
    const advice = "set HEARSAY_SECRET_FILE to a file with the cluster's secret"
    return [findingsOf('access')('warn', what, advice, 'a-node-refuses-to-start-without-a-secret')]
  }
}

/** Whether the nodes that have answered know a further member. An address that does not answer may be that member's. */
export function knowOtherMembers(inspections: readonly NodeInspection[]): boolean {
  const answered = new Set(inspections.map(({ status }) => status.name))
  return inspections.some(({ members }) => members.some(({ name }) => !answered.has(name)))
}

/** A process can listen only at the addresses of its own machine. */
async function isOwnAddress(seed: string, ownPort: number): Promise<boolean> {
  const url = linkUrl(seed, '/')
  if (url === undefined) return false
  const { hostname, port } = new URL(url)
  return Number(port) === ownPort && canListen(hostname.replace(/^\[|\]$/g, ''), ownPort)
}

async function canListen(host: string, port: number): Promise<boolean> {
  return (await bindError(host, port)) === undefined
}
