/** The memory of each node against its limit, and on request the key prefixes that use it. */

import type { JSX } from 'preact'
import { useContext, useState } from 'preact/hooks'
import { HearsayError } from '../core/errors.ts'
import type { PrefixMemoryReport, StatusReport } from '../core/protocol/report.ts'
import { backlogWords, isNearLimit, transferWords, usageWords } from '../diagnosis/memory.ts'
import { count, namesOrCount, size } from '../diagnosis/words.ts'
import { failureWords } from './parts/failure-words.ts'
import { readablePrefixes } from './parts/identity.ts'
import { SafeText, Table } from './parts/table.tsx'
import { Timestamp } from './parts/timestamp.tsx'
import { Access } from './parts/use-client.ts'

const NODE_COLUMNS = [
  'Node',
  'Memory used',
  'Limit set by',
  'Backlog',
  'Keys evicted',
  'Writes rejected',
  'Out of sync',
]
const PREFIX_COLUMNS = ['Prefix', 'Keys', 'Memory', 'Backlog']

type Lookup =
  | { readonly kind: 'idle' | 'reading' }
  | { readonly kind: 'found'; readonly report: PrefixMemoryReport; readonly node: string; readonly atMs: number }
  | { readonly kind: 'failed'; readonly message: string }

export function MemoryView({ statuses }: { readonly statuses: readonly StatusReport[] }): JSX.Element {
  const { rights } = useContext(Access)
  return (
    <>
      <Table columns={NODE_COLUMNS}>
        {statuses.map((status) => (
          <NodeRow key={status.name} status={status} />
        ))}
      </Table>
      {readablePrefixes(rights, '').includes('') && <Prefixes />}
    </>
  )
}

function NodeRow({ status }: { readonly status: StatusReport }): JSX.Element {
  const { name, memory, counters, outOfSync } = status
  if (memory === undefined) {
    return (
      <tr>
        <th scope="row">{name}</th>
        <td class="quiet" colSpan={NODE_COLUMNS.length - 1}>
          {status.state === 'recovering' ? 'recovering from its log' : 'not reported by this version'}
        </td>
      </tr>
    )
  }
  const { usedBytes, limitBytes, limitedBy, state } = memory
  const verdict = state !== 'ok' ? 'fail' : isNearLimit(memory) ? 'warn' : 'ok'
  return (
    <tr>
      <th scope="row">{name}</th>
      <td>
        {usageWords(memory)}
        {state !== 'ok' && <strong>, {state}</strong>}
        {transferWords(memory)}
        {limitBytes !== undefined && <progress class={verdict} aria-hidden="true" max={limitBytes} value={usedBytes} />}
      </td>
      <td>{limitedBy ?? 'none'}</td>
      <td>{backlogWords(memory)}</td>
      <td>{(counters.keysEvicted ?? 0).toLocaleString('en-US')}</td>
      <td>{(counters.writesRefusedForMemory ?? 0).toLocaleString('en-US')}</td>
      <td>{namesOrCount(outOfSync) || 'none'}</td>
    </tr>
  )
}

/** This report scans all keys, so it runs only on request. */
function Prefixes(): JSX.Element {
  const { client, node } = useContext(Access)
  const [lookup, setLookup] = useState<Lookup>({ kind: 'idle' })
  const open = async (prefix: string): Promise<void> => {
    if (lookup.kind === 'reading') return
    setLookup({ kind: 'reading' })
    try {
      setLookup({ kind: 'found', report: await client.admin.memoryByPrefix({ prefix }), node, atMs: Date.now() })
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error
      setLookup({ kind: 'failed', message: failureWords('find the largest prefixes', error) })
    }
  }
  return (
    <>
      <p>
        <button type="button" onClick={() => open('')}>
          Show the largest prefixes
        </button>{' '}
        <span role="status" class="quiet">
          {lookup.kind === 'reading' && 'Reading all keys…'}
          {lookup.kind === 'found' && (
            <>
              At {lookup.node}, as of <Timestamp atMs={lookup.atMs} />
            </>
          )}
        </span>
      </p>
      {lookup.kind === 'failed' && <p class="notice fail">{lookup.message}</p>}
      {lookup.kind === 'found' && <PrefixTable report={lookup.report} open={open} />}
    </>
  )
}

function PrefixTable({
  report,
  open,
}: {
  readonly report: PrefixMemoryReport
  readonly open: (prefix: string) => void
}): JSX.Element {
  const { largest, prefixCount } = report
  const shown = largest.length < prefixCount ? `; the largest ${largest.length} are shown` : ''
  const caption = `${count(report.keys, 'key')} in ${count(prefixCount, 'group')} use ${size(report.bytes)}${shown}.`
  return (
    <Table columns={PREFIX_COLUMNS} caption={caption}>
      {largest.map(({ prefix, keys, bytes, backlogBytes }) => (
        <tr key={prefix}>
          <th scope="row">
            {/[/:]$/.test(prefix) && prefix !== report.prefix ? (
              <button type="button" onClick={() => open(prefix)}>
                <SafeText text={prefix} />
              </button>
            ) : (
              <SafeText text={prefix} />
            )}
          </th>
          <td>{keys.toLocaleString('en-US')}</td>
          <td>{size(bytes)}</td>
          <td>{size(backlogBytes)}</td>
        </tr>
      ))}
    </Table>
  )
}
