/**
 * Names voters for an embedded node: for `setVoters`, and for the option `voters`. The nodes of an application start in
 * any order, so both wait until all voters answer, and log the reason of a long wait.
 *
 * A node with an empty disk cannot tell a new cluster from one that it is cut off from. So while a seed or a member is
 * silent, and after a restore, the option also waits until every lease has ended that former disks may have granted.
 */

import { abortedError, type CallOptions, checkCallOptions } from '../client/calls/call-options.ts'
import { toPromise } from '../client/calls/call-promise.ts'
import { LEASE_MS_MAX, VOTER_MARGIN } from '../core/election/election-ports.ts'
import { type ErrorCode, HearsayError } from '../core/errors.ts'
import type { OperatorCommand } from '../core/protocol/step.ts'
import { duration, listWords } from '../diagnosis/words.ts'
import type { Host } from '../host/host.ts'
import type { HostPorts } from '../host/host-options.ts'

const LOOK_MS = 100
/** The log gets the reason of a wait after this time, ms. */
const NOTICE_MS = 3_000
/** Nodes with the option try in the order of their names, this far apart, so that only one list comes to exist, ms. */
const TURN_MS = 500
const LEASES_END_MS: number = LEASE_MS_MAX * VOTER_MARGIN
/** After these errors a later attempt may succeed. */
const PASSING: readonly ErrorCode[] = ['ERR_TIMEOUT', 'ERR_NO_SUCH_MEMBER', 'ERR_NOT_READY']

export type NamingPorts = Pick<HostPorts, 'logger' | 'clock' | 'timers'> & { readonly host: Host }

/** For `lead`, which lets a cluster without voters name its own. */
export function requestVoters(host: Host): (name: string) => Promise<void> {
  return (name) => toPromise((done) => host.command({ kind: 'firstVoters', name }, (error) => done(error)))
}

/** `obstacle`: the reason why the node may not name the voters now. */
export async function nameVoters(
  { host, logger, clock, timers }: NamingPorts,
  command: Extract<OperatorCommand, { readonly kind: 'nameVoters' }>,
  options: CallOptions | undefined,
  obstacle: () => string | undefined = () => absence(host, command.nodes),
): Promise<void> {
  checkCallOptions(options)
  const { signal, timeout = Number.POSITIVE_INFINITY } = options ?? {}
  const beganMs = clock.monoMs()
  let wait = { reason: '', noticeMs: 0 }
  for (;;) {
    const isAnsweredAtOnce = host.notReady !== undefined || (host.replica.election.hasVoters && !command.isAgain)
    let reason = isAnsweredAtOnce ? undefined : obstacle()
    try {
      if (reason === undefined) return await toPromise((done) => host.command(command, (error) => done(error)))
    } catch (error) {
      if (!(error instanceof HearsayError) || !PASSING.includes(error.code)) throw error
      reason = error.message
    }
    const nowMs = clock.monoMs()
    if (nowMs - beganMs >= timeout) throw new HearsayError('ERR_TIMEOUT', `naming the voters took too long: ${reason}`)
    if (reason !== wait.reason) wait = { reason, noticeMs: nowMs + NOTICE_MS }
    else if (nowMs >= wait.noticeMs) {
      wait.noticeMs = Number.POSITIVE_INFINITY
      logger.warn({ voters: command.nodes }, `The node waits to name the voters: ${reason}`)
    }
    const { election } = host.replica
    election.waitingNamings++
    await new Promise<void>((resolve) => timers.after(LOOK_MS, resolve))
    election.waitingNamings--
    if (signal?.aborted) throw abortedError(signal, false)
  }
}

/** Names the voters of the option if the cluster has none, or self-named ones. Other fixed voters stay, and the log says so. */
export async function followVotersOption(ports: NamingPorts, nodes: readonly string[]): Promise<void> {
  const { host, logger, clock } = ports
  let absentMs = clock.monoMs()
  let hinderedMs = absentMs
  const obstacle = (): string | undefined => {
    const nowMs = clock.monoMs()
    const absent = absence(host, nodes)
    if (absent !== undefined) absentMs = nowMs
    const reason = absent ?? (nowMs - absentMs < LEASES_END_MS ? doubt(host) : undefined)
    if (reason !== undefined) hinderedMs = nowMs
    const turn = heardMembers(host).filter((name) => name < host.name).length
    return reason ?? (nowMs - hinderedMs < turn * TURN_MS ? 'other members try first' : undefined)
  }
  try {
    await nameVoters(ports, { kind: 'nameVoters', nodes, isAgain: false }, undefined, obstacle)
  } catch (error) {
    if (!(error instanceof HearsayError)) throw error
    if (error.code !== 'ERR_CLOSED') logger.warn({ voters: nodes }, `The option voters has no effect: ${error.message}`)
  }
}

/** The other members that are alive. A member that only the log names counts after a sign of life. */
function heardMembers({ replica, peering }: Host): readonly string[] {
  const alive = [...replica.members.values()].filter(({ status }) => status === 'alive')
  return alive.flatMap(({ name, heardMs, knownMs }) => (heardMs > knownMs || peering.links.isLinked(name) ? name : []))
}

function absence(host: Host, voters: readonly string[]): string | undefined {
  const heard = [host.name, ...heardMembers(host)]
  const absent = voters.filter((voter) => !heard.includes(voter))
  return absent.length === 0 ? undefined : `all of them must run, and ${listWords(absent)} did not answer yet`
}

function doubt(host: Host): string | undefined {
  const end = `this wait ends after ${duration(LEASES_END_MS)}`
  if (host.replica.election.isRestored) return `a lease from before the restore may still be held; ${end}`
  const [heard, members] = [heardMembers(host), [...host.replica.members.values()]]
  const silent = [
    ...members.map(({ name }) => name).filter((name) => !heard.includes(name)),
    ...host.peering.silentSeeds,
  ]
  if (silent.length === 0) return undefined
  return `${listWords(silent)} did not answer yet, and may still count on a lease; ${end}`
}
