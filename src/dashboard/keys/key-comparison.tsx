/** Compares the value of a key on all nodes, which may differ during a partition. */

import type { JSX } from 'preact'
import { useContext, useState } from 'preact/hooks'
import { isSameWrite, type Version } from '../../core/model/entry.ts'
import { unixMsFromHlc } from '../../core/model/hybrid-clock.ts'
import { nameOf } from '../../core/model/origin.ts'
import { type Answered, type ClusterAnswer, call, type EntryAnswer } from '../parts/server-call.ts'
import { SafeText, Table } from '../parts/table.tsx'
import { Timestamp } from '../parts/timestamp.tsx'
import { Access } from '../parts/use-client.ts'
import { preview, previewText } from '../parts/value-text.ts'

export function KeyComparison({
  name,
  version,
}: {
  readonly name: string
  /** The version that the editor shows. */
  readonly version: Version | undefined
}): JSX.Element {
  const { token } = useContext(Access)
  const [{ answer, failure }, setAnswered] = useState<Answered<ClusterAnswer>>({})
  const nodes = answer?.nodes
  const compare = async (): Promise<void> => setAnswered(await call(`nodes?key=${encodeURIComponent(name)}`, token))
  return (
    <section>
      <h3>Value on each node</h3>
      <p class="buttons">
        <button type="button" onClick={compare}>
          {nodes === undefined ? 'Compare nodes' : 'Compare again'}
        </button>
      </p>
      {failure !== undefined && <p class="notice fail">{failure.message}</p>}
      {nodes !== undefined && (
        <Table columns={['Node', 'Value', 'Written']}>
          {nodes.map((node) => (
            <tr
              key={node.name}
              class={node.entry !== undefined && !isSameWrite(node.entry?.version, version) ? 'differs' : ''}
            >
              <th scope="row">{node.name}</th>
              <td>
                <SafeText text={node.error?.message ?? shown(node.entry)} />
              </td>
              <td>
                {node.entry && (
                  <>
                    <Timestamp atMs={unixMsFromHlc(node.entry.version.time)} /> at {nameOf(node.entry.version.origin)}
                  </>
                )}
              </td>
            </tr>
          ))}
        </Table>
      )}
    </section>
  )
}

function shown(entry: EntryAnswer | null | undefined): string {
  if (!entry) return 'no value'
  return entry.base64 === undefined
    ? previewText(JSON.stringify(entry.value))
    : preview(Uint8Array.fromBase64(entry.base64))
}
