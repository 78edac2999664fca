/** Compares the value of a key on all nodes, which may differ during a partition. */

import type { JSX } from 'preact'
import { useContext, useState } from 'preact/hooks'
import { isSameWrite } from '../../core/model/entry.ts'
import { unixMsFromHlc } from '../../core/model/hybrid-clock.ts'
import { nameOf } from '../../core/model/origin.ts'
import { Freshness } from '../parts/freshness.tsx'
import { type ClusterAnswer, call, type EntryAnswer, type NodeAnswer } from '../parts/server-call.ts'
import { SafeText, Table } from '../parts/table.tsx'
import { Expiry, Timestamp } from '../parts/timestamp.tsx'
import { Access } from '../parts/use-client.ts'
import { usePolled } from '../parts/use-polled.ts'
import { previewAmong } from '../parts/value-text.ts'
import { byName } from '../picture/cluster-graph.ts'

const EVERY_MS = 2_000

export function KeyComparison({ name }: { readonly name: string }): JSX.Element {
  const [isOpen, setOpen] = useState(false)
  return (
    <section class="comparison">
      <h3>Value on each node</h3>
      <p class="buttons">
        <button type="button" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
          {isOpen ? 'Stop comparing' : 'Compare nodes'}
        </button>
      </p>
      {isOpen && <Comparison name={name} />}
    </section>
  )
}

function Comparison({ name }: { readonly name: string }): JSX.Element {
  const { token } = useContext(Access)
  // A value in JSON would have its large integers rounded.
  const read = (): Promise<ClusterAnswer> => call(`nodes?key=${encodeURIComponent(name)}&base64`, token)
  const polled = usePolled(read, { everyMs: EVERY_MS, question: [name], isCostly: true })
  return (
    <>
      <Freshness of={polled} doing="compare the nodes" />
      {polled.answer !== undefined && <NodeValues nodes={polled.answer.nodes.toSorted(byName)} />}
    </>
  )
}

function NodeValues({ nodes }: Pick<ClusterAnswer, 'nodes'>): JSX.Element {
  const { node: own } = useContext(Access)
  const reference = nodes.find(({ name }) => name === own)?.entry
  const encodings = [...new Set(nodes.flatMap(({ entry }) => entry?.base64 ?? []))]
  const values = encodings.map((base64) => Uint8Array.fromBase64(base64))
  const previews = new Map(values.map((value, at) => [encodings[at], previewAmong(value, values)]))
  const wordsOf = ({ entry, error }: NodeAnswer): string => {
    if (error !== undefined) return `no response: ${error.message}`
    return entry ? (previews.get(entry.base64) ?? 'more than 1 MiB') : 'no value'
  }
  const differs = ({ entry }: NodeAnswer): boolean =>
    entry !== undefined && reference !== undefined && !isSameEntry(entry, reference)
  return (
    <Table columns={['Node', 'Value', 'Written']}>
      {nodes.map((node) => (
        <tr key={node.name} class={differs(node) ? 'differs' : ''}>
          <th scope="row">{node.name}</th>
          <td>
            <SafeText text={wordsOf(node)} />
            {differs(node) && <small>differs from {own}</small>}
          </td>
          <td>{node.entry && <Written {...node.entry} />}</td>
        </tr>
      ))}
    </Table>
  )
}

function Written({ version, expiresAt }: EntryAnswer): JSX.Element {
  return (
    <>
      <Timestamp atMs={unixMsFromHlc(version.time)} /> at {nameOf(version.origin)}
      {expiresAt !== undefined && (
        <small>
          expires <Expiry expiresAt={expiresAt} />
        </small>
      )}
    </>
  )
}

function isSameEntry(one: EntryAnswer | null, other: EntryAnswer | null): boolean {
  return (
    isSameWrite(one?.version, other?.version) && one?.base64 === other?.base64 && one?.expiresAt === other?.expiresAt
  )
}
