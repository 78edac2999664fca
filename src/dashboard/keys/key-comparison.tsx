/** Shows how each node answers for a key. After a cut the sides may differ until they meet again. */

import type { JSX } from 'preact'
import { useContext, useState } from 'preact/hooks'
import { fromBase64 } from '../../client/connection/remote-leases.ts'
import { isSameWrite, type Version } from '../../core/model/entry.ts'
import { unixMsFromHlc } from '../../core/model/hybrid-clock.ts'
import { nameOf } from '../../core/model/origin.ts'
import { Moment } from '../parts/moment.tsx'
import { type Answered, type ClusterAnswer, call, type EntryAnswer } from '../parts/server-call.ts'
import { Shown, Table } from '../parts/table.tsx'
import { Access } from '../parts/use-client.ts'
import { beginning, preview } from '../parts/value-text.ts'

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
      <h3>What each node answers</h3>
      <p class="buttons">
        <button type="button" onClick={compare}>
          {nodes === undefined ? 'Ask all nodes' : 'Ask again'}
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
                <Shown text={node.error?.message ?? shown(node.entry)} />
              </td>
              <td>
                {node.entry && (
                  <>
                    <Moment atMs={unixMsFromHlc(node.entry.version.time)} /> at {nameOf(node.entry.version.origin)}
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
  return entry.base64 === undefined ? beginning(JSON.stringify(entry.value)) : preview(fromBase64(entry.base64))
}
