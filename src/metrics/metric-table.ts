/**
 * All metrics of a node: name, type, meaning and values. Names and units follow the conventions of Prometheus.
 * docs/metrics.md repeats the table, and a test compares the two. A metric has no samples while its value is unknown.
 */

import type { ConnectionsReport } from '../budget/connection-budget.ts'
import type { StatusReport } from '../core/protocol/report.ts'
import type { ActivityReport } from '../host/reports/activity-report.ts'
import type { DurationCounts } from '../host/reports/duration-histogram.ts'

/** The reports of a node, read at one moment. */
export interface NodeReading {
  readonly status: StatusReport
  readonly activity: ActivityReport & { readonly connections?: ConnectionsReport }
}

export interface Sample {
  readonly labels?: Readonly<Record<string, string>>
  readonly value: number
}

interface Described {
  readonly name: `hearsay_${string}`
  readonly help: string
}

export type NodeMetric = Described &
  (
    | { readonly type: 'counter' | 'gauge'; samples(reading: NodeReading): readonly Sample[] }
    | { readonly type: 'histogram'; counts(reading: NodeReading): DurationCounts }
  )

/** Returns one value without labels, or all samples. */
type Value = (reading: NodeReading) => number | undefined | readonly Sample[]

/** The counters omitted from `hearsay_events_total`, because they have their own metric or are not counts. */
const OTHER_COUNTERS: ReadonlySet<string> = new Set([
  'peerBytesSent',
  'peerBytesReceived',
  'farBytesSent',
  'farBytesReceived',
  'wireBytesSent',
  'wireBytesReceived',
  'clockOffsetMaxMs',
])

export const NODE_METRICS: readonly NodeMetric[] = [
  gauge(
    'hearsay_build_info',
    'Always 1. The labels give the version of hearsay and the name of the cluster.',
    ({ status: { programVersion, cluster } }) => [{ labels: { version: programVersion, cluster }, value: 1 }],
  ),
  states(
    'hearsay_node_state',
    'State of the node: 1 for the current state, 0 for all others.',
    ['recovering', 'joining', 'running', 'read-only', 'stopped'],
    // A node that has met no member, or is catching up, is reported as joining, because it cannot replace another node
    // yet.
    ({ state, unmetSeeds, refusal, awaitedMembers }) => {
      const isCatchingUp = state === 'running' && (awaitedMembers.length > 0 || refusal !== undefined)
      return unmetSeeds !== undefined || isCatchingUp ? 'joining' : state
    },
  ),
  states(
    'hearsay_disk_state',
    'State of the disk: 1 for the current state, 0 for all others.',
    ['ok', 'slow', 'full', 'failed'],
    (status) => status.disk,
  ),
  states(
    'hearsay_clock_state',
    'Clock of the node compared with those of most members: 1 for the current state, 0 for all others.',
    ['ok', 'ahead', 'behind'],
    (status) => ifRead(status, status.clock),
  ),
  gauge('hearsay_keys', 'Keys that are visible to readers.', ({ status }) => ifRead(status, status.keys)),
  gauge('hearsay_tombstones', 'Tombstones and expired values that await garbage collection.', ({ status }) =>
    ifRead(status, status.tombstones),
  ),
  gauge('hearsay_store_bytes', 'Approximate size of all entries in memory, with their keys.', ({ status, activity }) =>
    ifRead(status, activity.entryBytes),
  ),
  states(
    'hearsay_memory_state',
    'State of the memory: 1 for the current state, 0 for all others.',
    ['ok', 'full', 'exhausted'],
    (status) => status.memory?.state,
  ),
  gauge(
    'hearsay_memory_used_bytes',
    'Memory that counts towards the limit: all entries with their indexes, the backlog included.',
    ({ status }) => status.memory?.usedBytes,
  ),
  gauge(
    'hearsay_memory_transfer_bytes',
    'Additional memory used by pulls, reconciliations, checkpoints and backups in progress.',
    ({ status }) => status.memory?.transferBytes,
  ),
  gauge(
    'hearsay_memory_limit_bytes',
    'Effective memory limit, which is the smallest limit of all members.',
    ({ status }) => status.memory?.limitBytes,
  ),
  gauge('hearsay_memory_own_limit_bytes', 'Memory limit of this node.', ({ status }) => status.memory?.ownLimitBytes),
  counter(
    'hearsay_memory_refused_writes_total',
    'Writes that this node has refused at the memory limit. Redis commands that arrive together may share a write.',
    ({ status }) => status.counters.writesRefusedForMemory,
  ),
  counter(
    'hearsay_evicted_keys_total',
    'Keys that this node has evicted to free memory.',
    ({ status }) => status.counters.keysEvicted,
  ),
  gauge(
    'hearsay_backlog_bytes',
    'Memory used by the tombstones and expired values that await garbage collection.',
    ({ status }) => status.memory?.backlogBytes,
  ),
  gauge(
    'hearsay_backlog_budget_bytes',
    'Size of the backlog above which the node stops waiting for lagging members.',
    ({ status }) => status.memory?.backlogBudgetBytes,
  ),
  gauge(
    'hearsay_members_out_of_sync',
    'Members that need a reconciliation, because this node has garbage-collected entries that they had not received.',
    ({ status }) => ifRead(status, status.outOfSync.length),
  ),
  gauge('hearsay_members', 'Members of the cluster by status, this node included.', ({ status }) =>
    status.recovery === undefined ? labelled('status', status.members) : [],
  ),
  gauge(
    'hearsay_members_relayed',
    'Live members that this node reaches through a relay instead of a link.',
    ({ status }) => status.relayedMembers,
  ),
  gauge(
    'hearsay_members_unreachable',
    'Live members that this node needs to reach, but reaches neither by a link nor through a relay.',
    ({ status }) => status.unreachableMembers?.length,
  ),
  gauge('hearsay_links', 'Open connections to other nodes.', ({ status }) => status.links),
  gauge('hearsay_round_trip_seconds', 'Round-trip time of the latest probe of a peer.', ({ activity }) =>
    labelled('peer', activity.roundTripsMs, 1_000),
  ),
  gauge(
    'hearsay_clock_offset_seconds',
    'How far the clock of a peer is ahead of the clock of this node.',
    ({ status }) => labelled('peer', status.offsetsMs, 1_000),
  ),
  gauge(
    'hearsay_staleness_seconds',
    'Upper bound on the staleness of reads: the node has all older writes of the members that it waits for.',
    ({ status }) => seconds(status.stalenessMs),
  ),
  gauge(
    'hearsay_stable_time_lag_seconds',
    'Age of the stable time, up to which every member has all writes on its disk.',
    ({ status: { nowMs, clockIgnoredMs = 0, stableTimeMs } }) =>
      seconds(stableTimeMs === undefined ? undefined : Math.max(0, nowMs - clockIgnoredMs - stableTimeMs)),
  ),
  counter(
    'hearsay_reads_total',
    'Single-key reads on this node, including its internal checks.',
    ({ activity }) => activity.reads,
  ),
  counter(
    'hearsay_written_keys_total',
    'Keys in the writes that this node has accepted from its callers. Redis commands that arrive together may share a write.',
    ({ activity }) => activity.keysWritten,
  ),
  {
    type: 'histogram',
    name: 'hearsay_write_duration_seconds',
    help: 'Latency of a put, delete or batch on this node. Failed writes are not included. Redis commands that arrive together may share a write.',
    counts: ({ activity }) => activity.writes,
  },
  counter(
    'hearsay_lost_updates_total',
    'Values overwritten by a concurrent write whose author had not seen them.',
    ({ status }) => ifRead(status, status.conflicts),
  ),
  gauge('hearsay_history_bytes', 'Memory of the revisions in the history.', ({ status }) =>
    ifRead(status, status.keyHistory?.bytes ?? 0),
  ),
  counter(
    'hearsay_history_missing_total',
    'Writes that this node has not recorded in the history, and revisions that it has dropped early.',
    ({ status: { counters } }) => (counters.revisionsSkipped ?? 0) + (counters.revisionsDropped ?? 0),
  ),
  gauge(
    'hearsay_clients',
    'Open client connections of all protocols.',
    ({ activity }) => activity.connections?.clients,
  ),
  gauge(
    'hearsay_connection_memory_bytes',
    'Memory that client connections hold.',
    ({ activity }) => activity.connections?.usedBytes,
  ),
  gauge(
    'hearsay_connection_budget_bytes',
    'Memory budget for all client connections.',
    ({ activity }) => activity.connections?.budgetBytes,
  ),
  counter(
    'hearsay_clients_disconnected_total',
    'Clients that were disconnected because of the memory that they held.',
    ({ activity }) => activity.connections?.disconnected,
  ),
  counter(
    'hearsay_memory_pressure_disconnects_total',
    'Clients that were disconnected because the process was short of memory.',
    ({ activity }) => activity.connections?.disconnectedByBackstop,
  ),
  counter(
    'hearsay_clients_refused_total',
    'Clients that were refused because the node had its maximum of connections, or was short of memory.',
    ({ activity }) => activity.connections?.refused,
  ),
  gauge('hearsay_watches', 'Open watches at this node.', ({ activity }) => activity.watches),
  gauge('hearsay_leases_held', 'Leases that callers of this node hold.', ({ activity }) => activity.leasesHeld),
  gauge('hearsay_voters', 'Voters of the cluster; 0 if it has none.', ({ status }) =>
    ifRead(status, status.voters.length),
  ),
  gauge(
    'hearsay_voters_available',
    'Voters that this node can reach and that currently vote.',
    ({ status }) => status.quorum?.available.length,
  ),
  gauge(
    'hearsay_voter_quorum',
    '1 if a majority of the voters is available, so that leases and agreed calls work at this node; otherwise 0.',
    ({ status: { quorum } }) => quorum && Number(quorum.exists),
  ),
  gauge(
    'hearsay_voter_failures_tolerated',
    'How many more voters may fail before the quorum is lost; 0 without a quorum.',
    ({ status }) => status.quorum?.failuresTolerated,
  ),
  {
    type: 'histogram',
    name: 'hearsay_log_sync_duration_seconds',
    help: 'Time that the disk took to write and sync a group of log records.',
    counts: ({ activity }) => activity.logSyncs,
  },
  gauge('hearsay_log_size_bytes', 'Size of the log on disk.', ({ activity }) => activity.logBytes),
  gauge(
    'hearsay_log_pending_bytes',
    'Bytes appended to the log that are not durable yet, apart from idle heartbeats.',
    ({ status }) => status.logPendingBytes,
  ),
  gauge(
    'hearsay_link_pending_bytes',
    'Bytes queued on the slowest connection to a peer.',
    ({ status }) => status.linkPendingBytes,
  ),
  counter('hearsay_peer_sent_bytes_total', 'Bytes sent to other nodes.', ({ status }) => status.counters.peerBytesSent),
  counter(
    'hearsay_peer_received_bytes_total',
    'Bytes received from other nodes.',
    ({ status }) => status.counters.peerBytesReceived,
  ),
  counter(
    'hearsay_wire_sent_bytes_total',
    'Bytes sent to other nodes after compression, without the overhead of TCP and TLS.',
    ({ status }) => status.counters.wireBytesSent,
  ),
  counter(
    'hearsay_wire_received_bytes_total',
    'Bytes received from other nodes before decompression, without the overhead of TCP and TLS.',
    ({ status }) => status.counters.wireBytesReceived,
  ),
  counter(
    'hearsay_other_zones_sent_bytes_total',
    'Bytes sent to nodes in other zones, included in the total.',
    ({ status }) => status.counters.farBytesSent,
  ),
  counter(
    'hearsay_other_zones_received_bytes_total',
    'Bytes received from nodes in other zones, included in the total.',
    ({ status }) => status.counters.farBytesReceived,
  ),
  counter(
    'hearsay_events_total',
    'Events inside the node: the counters of `hearsay status --json`, by name.',
    ({ status: { counters } }) =>
      labelled('event', counters).filter(({ labels }) => !OTHER_COUNTERS.has(labels?.event ?? '')),
  ),
  {
    type: 'histogram',
    name: 'hearsay_event_loop_delay_seconds',
    help: 'Delay of the event loop, measured ten times a second.',
    counts: ({ activity }) => activity.eventLoopDelays,
  },
  gauge(
    'hearsay_heap_used_ratio',
    'Fraction of the JavaScript heap limit that is in use, from 0 to 1.',
    ({ status }) => status.heapShare,
  ),
  gauge('hearsay_certificate_expiry_time_seconds', 'Expiry time of the TLS certificate, as Unix time.', ({ status }) =>
    seconds(status.certificateEndMs),
  ),
]

function gauge(name: NodeMetric['name'], help: string, value: Value): NodeMetric {
  return { type: 'gauge', name, help, samples: (reading) => samplesOf(value(reading)) }
}

function counter(name: NodeMetric['name'], help: string, value: Value): NodeMetric {
  return { type: 'counter', name, help, samples: (reading) => samplesOf(value(reading)) }
}

/** Emits one series for every state, so that series do not appear and disappear as the state changes. */
function states<S extends string>(
  name: NodeMetric['name'],
  help: string,
  all: readonly S[],
  stateOf: (status: StatusReport) => S | undefined,
): NodeMetric {
  return gauge(name, help, ({ status }) => {
    const now = stateOf(status)
    return now && all.map((state) => ({ labels: { state }, value: state === now ? 1 : 0 }))
  })
}

function samplesOf(value: ReturnType<Value>): readonly Sample[] {
  return typeof value === 'number' ? [{ value }] : (value ?? [])
}

function labelled(label: string, values: Readonly<Record<string, number>>, divisor = 1): readonly Sample[] {
  return Object.entries(values).map(([name, value]) => ({ labels: { [label]: name }, value: value / divisor }))
}

/** Until the node has read its log, `status` reports 0 in place of unknown values. */
function ifRead<T>({ recovery }: StatusReport, value: T): T | undefined {
  return recovery === undefined ? value : undefined
}

function seconds(ms: number | undefined): number | undefined {
  return ms === undefined ? undefined : ms / 1_000
}
