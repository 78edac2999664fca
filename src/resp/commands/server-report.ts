/** `INFO`, with the fields that clients and tools read. A figure that the node does not know is left out. */

import type { StatusReport } from '../../core/protocol/report.ts'
import type { DatabaseSize } from '../database-sizes.ts'
import type { ReplyWriter } from '../reply-writer.ts'
import type { Args } from '../request-parser.ts'
import type { RespSession } from '../resp-session.ts'
import { REDIS_VERSION } from './connection.ts'
import { whenCounted } from './definition.ts'
import { reportedPolicy } from './memory-settings.ts'

/** The expensive reports, which are computed only if a requested section needs them. */
interface Reports {
  status(): StatusReport
  sizes(): readonly DatabaseSize[]
}

type Section = readonly (readonly [field: string, value: string | number] | string)[]

/** `INFO` without a section leaves these out. */
const EXTRA_SECTIONS: readonly string[] = ['Commandstats']

export function info(session: RespSession, args: Args): void {
  const wanted = new Set(args.slice(1).map((arg) => arg.toString('latin1').toLowerCase()))
  const isAll = wanted.has('all') || wanted.has('everything')
  const isDefault = wanted.size === 0 || wanted.has('default')
  const shown = Object.entries(SECTIONS).filter(
    ([name]) => isAll || wanted.has(name.toLowerCase()) || (isDefault && !EXTRA_SECTIONS.includes(name)),
  )
  const { api, sizes } = session.shared
  const showsKeys = api.notReady === undefined && session.access.seesStatus
  // Clients send a plain `INFO` at each connect, so only a request for the section itself waits for exact counts.
  const waitsForCounts = showsKeys && wanted.has('keyspace')
  let status: StatusReport | undefined
  const reports: Reports = {
    status() {
      status ??= api.status()
      return status
    },
    sizes() {
      if (!showsKeys) return []
      return waitsForCounts ? sizes.current() : sizes.latest()
    },
  }
  const reply = (writer: ReplyWriter): void => {
    const texts = shown.map(([name, section]) => {
      const lines = section(session, reports).map((line) => (typeof line === 'string' ? line : line.join(':')))
      return [`# ${name}`, ...lines, ''].join('\r\n')
    })
    writer.verbatim(texts.join('\r\n'))
  }
  if (waitsForCounts) whenCounted(session, reply)
  else reply(session.writer)
}

const SECTIONS: Readonly<Record<string, (session: RespSession, reports: Reports) => Section>> = {
  Server: ({ shared }) => {
    const { api, options, clock, startedMs } = shared
    const seconds = Math.floor((clock.monoMs() - startedMs) / 1_000)
    return [
      ['redis_version', REDIS_VERSION],
      ['redis_mode', 'standalone'],
      ['os', options.system],
      ['arch_bits', options.architectureBits],
      ['process_id', options.processId],
      ['uptime_in_seconds', seconds],
      ['uptime_in_days', Math.floor(seconds / 86_400)],
      ['hearsay_version', options.version],
      ['hearsay_node', api.name],
    ]
  },
  Clients: ({ all, shared }) => [
    ['connected_clients', all.size],
    ['maxclients', Math.min(shared.options.clientsMax, shared.budget.clients.countMax)],
    ['blocked_clients', [...all].filter(({ isBlocked }) => isBlocked).length],
  ],
  Memory: ({ shared }) => {
    const { residentBytes } = shared.options.usage()
    const { usedBytes, backlogBytes, limitBytes = 0, state } = shared.api.memory
    return [
      ['used_memory', usedBytes],
      ['used_memory_human', humanBytes(usedBytes)],
      ['used_memory_rss', residentBytes],
      ['used_memory_rss_human', humanBytes(residentBytes)],
      ['maxmemory', limitBytes],
      ['maxmemory_human', humanBytes(limitBytes)],
      ['maxmemory_policy', reportedPolicy(shared)],
      ['mem_fragmentation_ratio', (residentBytes / Math.max(1, usedBytes)).toFixed(2)],
      ['hearsay_memory_state', state],
      ['hearsay_backlog_bytes', backlogBytes],
    ]
  },
  Persistence: ({ shared: { api }, access }, { status }) => [
    ['loading', Number((api.notReady ?? access.notReady) !== undefined)],
    ['rdb_bgsave_in_progress', 0],
    ['aof_enabled', Number(status().dataDir !== undefined)],
    ['aof_rewrite_in_progress', Number(api.isWritingCheckpoint)],
    ['aof_last_write_status', api.isReadOnly || status().disk === 'full' ? 'err' : 'ok'],
  ],
  Stats: ({ shared }, { status }) => {
    const { channels, counts } = shared
    return [
      ['total_connections_received', counts.connections],
      ['total_commands_processed', counts.calls],
      ['evicted_keys', (status().counters.keysEvicted ?? 0) - counts.evictedBefore],
      ['keyspace_hits', counts.hits],
      ['keyspace_misses', counts.misses],
      ['pubsub_channels', channels.names('channel').length],
      ['pubsub_patterns', channels.names('pattern').length],
      ['pubsubshard_channels', channels.names('shard').length],
      ['total_error_replies', counts.errors],
    ]
  },
  // These describe the replication of Redis. No Redis server can replicate from a node.
  Replication: () => [
    ['role', 'master'],
    ['connected_slaves', 0],
    ['master_repl_offset', 0],
  ],
  CPU: ({ shared }) => {
    const { systemSeconds, userSeconds } = shared.options.usage()
    return [
      ['used_cpu_sys', systemSeconds.toFixed(6)],
      ['used_cpu_user', userSeconds.toFixed(6)],
    ]
  },
  Commandstats: ({ shared }) => shared.counts.commandLines(),
  Errorstats: ({ shared }) => shared.counts.errorLines(),
  Cluster: () => [['cluster_enabled', 0]],
  Keyspace: ({ shared }, { sizes }) => {
    const nowMs = shared.api.reads.nowMs()
    return sizes().map(({ database, keys, expiring, averageExpiry = nowMs }) => {
      const averageTtlMs = Math.max(0, Math.round(averageExpiry - nowMs))
      return `db${database}:keys=${keys},expires=${expiring},avg_ttl=${averageTtlMs}`
    })
  },
}

function humanBytes(bytes: number): string {
  const power = Math.min(Math.floor(Math.log2(Math.max(1, bytes)) / 10), 4)
  return power === 0 ? `${bytes}B` : `${(bytes / 1024 ** power).toFixed(2)}${' KMGT'[power]}`
}
