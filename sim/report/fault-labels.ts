/**
 * The short label of each fault, which the report draws on its bar. A label says what happened to which nodes, and
 * leaves out the parameters. It is never truncated, so it must fit the screen of a phone: long lists of nodes become a
 * count. A kind of fault without a label does not compile.
 */

import { escapeUnsafe } from '../../src/diagnosis/safe-text.ts'
import type { FaultStep } from '../faults/family/fault-family.ts'
import type { Lanes } from '../faults/family/lanes.ts'
import type { Fault } from '../faults/index.ts'
import { isBatchMoment } from '../faults/node/batch-moments.ts'

type Labels = { readonly [Kind in Fault['kind']]: (fault: Fault & { readonly kind: Kind }) => string }

const LISTED_NAMES_MAX = 3
const PROCESS_CHARS_MAX = 32

const LABELS: Labels = {
  partition: ({ parts, bridge }) => (bridge === undefined ? partitionLabel(parts) : `partition, bridged by ${bridge}`),
  flapping: () => 'partition comes and goes',
  oneWay: ({ from, to }) => `${listed(to)} cannot hear ${listed(from)}`,
  loss: (fault) => `${Math.round(fault.share * 100)} % packet loss${onLinks(fault)}`,
  duplicate: (fault) => `duplicate messages${onLinks(fault)}`,
  replay: (fault) => `replayed messages${onLinks(fault)}`,
  reorder: (fault) => `reordered messages${onLinks(fault)}`,
  corrupt: (fault) => `corrupt messages${onLinks(fault)}`,
  slow: (fault) => `${duration(fault.slowerMs)} delay${onLinks(fault)}`,
  exponentialDelay: (fault) => `random delays${onLinks(fault)}`,
  bandwidth: ({ nodes }) => `low bandwidth at ${listed(nodes)}`,
  slowDial: ({ node }) => `slow dials at ${node}`,
  hold: ({ links }) => stallLabel(links),
  clog: ({ clogs }) => `network stalls at ${listed(clogs)}`,
  reset: () => 'links between nodes reset',
  clientReset: ({ nodes }) => `client links reset at ${listed(nodes)}`,
  halfOpen: () => 'half-open links',
  stranger: ({ node }) => `stranger connects to ${node}`,
  foreignAnswer: ({ node }) => `foreign answers to ${node}`,
  otherSecret: ({ node, sharedWith = [] }) => `wrong secret at ${listed([node, ...sharedWith])}`,

  crash: ({ node }) => `${node} crashes`,
  powerLoss: ({ node }) => `${node} loses power`,
  pause: ({ node }) => `${node} is paused`,
  pauseAtLink: ({ node }) => `${node} is paused as it connects`,
  rollingRestart: () => 'rolling restart',
  join: ({ name }) => `${name} joins`,
  leave: ({ node }) => `${node} leaves`,
  remove: ({ node }) => `${node} is removed`,
  relocate: ({ nodes }) => `new address for ${listed(nodes)}`,
  otherLimit: ({ node }) => `new memory limit at ${node}`,
  twin: ({ node }) => `a second ${node} starts`,
  reusedAddress: ({ node }) => `another cluster takes ${node}'s address`,
  interrupt: ({ at }) => `${isBatchMoment(at) ? 'agreed batch' : 'change of voters'} is interrupted`,

  forget: ({ node, member }) => `${node} is told to forget ${member}`,
  sync: ({ node, peer }) => `${node} is told to reconcile with ${peer}`,
  resetClock: ({ node }) => `${node}'s clock is reset`,
  tokens: () => 'tokens expire, secret rotates',
  leases: () => 'nodes compete for a lease',
  seat: ({ node }) => `${node} replaces a voter`,
  voters: ({ nodes }) => `voters set to ${listed(nodes)}`,
  voterCommand: ({ voters }) => `voters set to ${voters.length === 0 ? 'automatic' : listed(voters)}`,
  agreedCall: ({ node }) => `agreed call at ${node}`,

  skew: ({ node, offMs }) => `${node}'s clock is ${clockOffset(offMs)}`,
  clockJump: ({ node, offMs }) => `${node}'s clock jumps ${clockOffset(offMs)}`,
  drift: ({ node, rate }) => `${node}'s clock runs ${rate < 1 ? 'slow' : 'fast'}`,
  frozenClock: ({ node }) => `${node}'s clock stops`,

  slowSync: ({ node }) => `${node}'s disk is slow`,
  failedSync: ({ node }) => `fsync fails at ${node}`,
  lyingSync: ({ node }) => `${node}'s disk only pretends to sync`,
  fullDisk: ({ node }) => `${node}'s disk is full`,
  shortWrite: ({ node }) => `disk write fails at ${node}`,
  bitRot: ({ node }) => `bit flips on ${node}'s disk`,
  misdirected: ({ node }) => `misdirected disk write at ${node}`,
  cutFile: ({ node }) => `${node}'s log is truncated`,
  lostFile: ({ node, how }) => `a file of ${node} is ${how}`,
  oldImage: ({ node }) => `${node}'s disk is rolled back`,
  emptyDisk: ({ node }) => `${node} loses its disk`,
  strayCopy: ({ node }) => `a copy of ${node}'s disk starts`,
  clonedDisk: ({ node }) => `${node}'s disk is cloned`,

  processCrash: ({ kind, process }) => outageLabel(kind, process),
  processPause: ({ kind, process }) => outageLabel(kind, process),
}

export function outageLabel(kind: 'processCrash' | 'processPause', process: string): string {
  const name = process.length > PROCESS_CHARS_MAX ? `${process.slice(0, PROCESS_CHARS_MAX)}…` : process
  return `${escapeUnsafe(name)} ${kind === 'processCrash' ? 'crashes' : 'is paused'}`
}

/** Plans are checked when they are read, so each of their faults is a `Fault`. */
export function faultLabel(fault: FaultStep): string {
  const label = LABELS[fault.kind as Fault['kind']] as (fault: FaultStep) => string
  return label(fault)
}

/** Names the smaller side of a partition in two, or the later one of equal sides. */
export function partitionLabel(parts: readonly (readonly string[])[]): string {
  const sides = parts.filter((names) => names.length > 0).sort((a, b) => b.length - a.length)
  const [, smaller = []] = sides
  return sides.length > 2 ? `partition into ${sides.length} parts` : `partition: ${listed(smaller)} cut off`
}

export function stallLabel(links: readonly (readonly string[])[]): string {
  const [[from, to] = []] = links
  return links.length === 1 ? `link from ${from} to ${to} stalls` : `${links.length} links stall`
}

function listed(names: readonly string[]): string {
  if (names.length === 0) return 'no node'
  return names.length > LISTED_NAMES_MAX ? `${names.length} nodes` : names.join(', ')
}

function onLinks({ from, to }: Lanes): string {
  if (from.length === 0) return to.length === 0 ? '' : ` to ${listed(to)}`
  return to.length === 0 ? ` from ${listed(from)}` : ' on some links'
}

function clockOffset(offMs: number): string {
  return `${duration(Math.abs(offMs))} ${offMs < 0 ? 'behind' : 'ahead'}`
}

const UNITS_MS: readonly (readonly [name: string, ms: number])[] = [
  ['years', 365 * 86_400_000],
  ['days', 86_400_000],
  ['h', 3_600_000],
  ['min', 60_000],
  ['s', 1_000],
]

/** Rounds to the largest unit that fits at least twice. */
function duration(ms: number): string {
  const [name, unitMs] = UNITS_MS.find(([, unitMs]) => ms >= 2 * unitMs) ?? ['ms', 1]
  return `${Math.round(ms / unitMs)} ${name}`
}
