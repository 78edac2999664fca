/** The Cluster view: problems with their remedies, a diagram, events, charts, and the state of each node. */

import type { JSX, RenderableProps } from 'preact'
import { useContext } from 'preact/hooks'
import type { NodeView } from '../diagnosis/node-inspection.ts'
import { modeWords, quorumWords } from '../diagnosis/quorum.ts'
import { heldLeases, votersIn } from '../diagnosis/voters.ts'
import { count, duration, listWords, NAMES_MAX, signed, statusWord } from '../diagnosis/words.ts'
import { Charts } from './charts.tsx'
import { ClusterPicture } from './cluster-picture.tsx'
import { Headline } from './headline.tsx'
import { toSentence, wholeSeconds } from './health/sentences.ts'
import { MemoryView } from './memory-view.tsx'
import { Freshness } from './parts/freshness.tsx'
import { type ClusterAnswer, call, type History, NOT_RESPONDING, type NodeAnswer } from './parts/server-call.ts'
import { Fact, SafeText, Table } from './parts/table.tsx'
import { Access } from './parts/use-client.ts'
import { isOld, type Polled, usePolled } from './parts/use-polled.ts'
import { byName } from './picture/cluster-graph.ts'
import { Timeline } from './timeline.tsx'

type Answering = NodeAnswer & NodeView

interface Answers {
  /** All nodes that the server has asked. */
  readonly all: readonly NodeAnswer[]
  /** The nodes that have answered. */
  readonly nodes: readonly Answering[]
}

const HISTORY_EVERY_MS = 5_000
const VIEWS_CAPTION = 'Each row shows how one node sees the others: status, round-trip time and replication lag.'
const SIGNS = { alive: '●', suspect: '◐', dead: '✕', left: '○' } as const

export function ClusterView(cluster: Polled<ClusterAnswer>): JSX.Element {
  const { token } = useContext(Access)
  const polledHistory = usePolled(() => call<History>('history', token), { everyMs: HISTORY_EVERY_MS, question: [] })
  const history = polledHistory.answer
  const { answer } = cluster
  const failure = isOld(cluster) ? (cluster.failure?.message ?? NOT_RESPONDING) : undefined
  if (answer === undefined) return <p class="quiet">{failure ?? 'Querying all nodes…'}</p>
  const all = answer.nodes.toSorted(byName)
  const nodes = all.filter((node): node is Answering => node.status !== undefined && node.members !== undefined)
  return (
    <div class={failure === undefined ? undefined : 'outdated'}>
      <Headline answer={answer} failure={failure} />
      <ClusterPicture nodes={answer.nodes} />
      {failure === undefined && <PassedChecks {...answer} />}
      {failure === undefined && <Freshness of={polledHistory} doing="read the events and metrics" />}
      {history !== undefined && <Timeline events={history.events} />}
      {history !== undefined && <Charts nodes={history.nodes.toSorted(byName)} />}
      <Connectivity all={all} nodes={nodes} />
      <Collapsible title="Memory" length={nodes.length}>
        <MemoryView statuses={nodes.map(({ status }) => status)} />
      </Collapsible>
      <Nodes nodes={all} />
      <Leases nodes={nodes} />
    </div>
  )
}

function PassedChecks({ nodes, findings }: ClusterAnswer): JSX.Element | null {
  const passed = findings.filter(({ verdict }) => verdict === 'ok')
  if (passed.length === 0) return null
  const names = nodes.map(({ name }) => name)
  return (
    <section>
      <details>
        <summary>{count(passed.length, 'health check')} passed</summary>
        <ul>
          {passed.map(({ check, what }) => (
            <li key={what}>
              <span class="quiet">{check}:</span> <SafeText text={toSentence(what, names)} />
            </li>
          ))}
        </ul>
      </details>
    </section>
  )
}

function Connectivity({ all, nodes }: Answers): JSX.Element {
  const known = [...all, ...nodes.flatMap(({ members }) => members)].sort(byName)
  const names = [...new Set(known.map(({ name }) => name))]
  return (
    <Collapsible title="Connectivity" length={names.length}>
      <Table columns={['Observer', ...names]} caption={VIEWS_CAPTION}>
        {nodes.map(({ name: observer, members }) => (
          <tr key={observer}>
            <th scope="row">{observer}</th>
            {names.map((name) => (
              <MemberCell key={name} member={members.find((member) => member.name === name)} />
            ))}
          </tr>
        ))}
      </Table>
    </Collapsible>
  )
}

/** A section that grows with the number of nodes. It starts collapsed in a large cluster. */
function Collapsible({ title, length, children }: RenderableProps<{ title: string; length: number }>): JSX.Element {
  return (
    <section>
      <details open={length <= NAMES_MAX}>
        <summary>
          <h2>{title}</h2>
        </summary>
        {children}
      </details>
    </section>
  )
}

function MemberCell({ member }: { readonly member: Answering['members'][number] | undefined }): JSX.Element {
  if (member === undefined) return <td class="quiet">unknown</td>
  if (member.self) return <td class="quiet">self</td>
  const { status, roundTripMs, lagEntries, silentMs, linked, relay } = member
  const withoutLink = relay === undefined ? 'no direct link' : `through ${relay}`
  return (
    <td class={`member ${status}`}>
      <span aria-hidden="true">{SIGNS[status]}</span> {statusWord(status)}
      <small>
        {status === 'alive'
          ? [
              roundTripMs === undefined ? undefined : `${roundTripMs.toFixed(1)} ms`,
              lagEntries === undefined || lagEntries === 0 ? undefined : `${lagEntries.toLocaleString('en-US')} behind`,
              linked ? undefined : withoutLink,
            ]
              .filter((word) => word !== undefined)
              .join(', ')
          : `silent for ${wholeSeconds(silentMs)}`}
      </small>
    </td>
  )
}

function Nodes({ nodes }: Pick<ClusterAnswer, 'nodes'>): JSX.Element {
  return (
    <Collapsible title="Nodes" length={nodes.length}>
      <ul class="cards">
        {nodes.map(({ name, url, status, error, aheadMs, roundTripMs }) => (
          <li key={name} class={status === undefined ? 'card silent' : 'card'}>
            <h3>{name}</h3>
            <p class="quiet">{url}</p>
            {status === undefined ? (
              <p>
                <SafeText text={error?.message ?? 'no response'} />
              </p>
            ) : (
              <dl>
                <Fact name="State">{status.state}</Fact>
                <Fact name="Keys">{status.keys.toLocaleString('en-US')}</Fact>
                <Fact name="Maximum staleness">
                  {status.stalenessMs === undefined ? 'unknown' : duration(status.stalenessMs)}
                </Fact>
                <Fact name="Disk">
                  {status.fsync === 'none' ? 'none, in memory' : `${status.disk}, fsync ${status.fsync}`}
                </Fact>
                <Fact name="Clock">{`${status.clock}${aheadMs === undefined ? '' : `, ${signed(aheadMs)}`}`}</Fact>
                {status.quorum && <Fact name="Quorum">{quorumWords(status.quorum)}</Fact>}
                <Fact name="Round-trip time">
                  {roundTripMs === undefined ? 'unknown' : `${roundTripMs.toFixed(1)} ms`}
                </Fact>
                <Fact name="Lost updates">{status.conflicts.toLocaleString('en-US')}</Fact>
                <Fact name="Version">{status.programVersion ?? 'not reported'}</Fact>
              </dl>
            )}
          </li>
        ))}
      </ul>
    </Collapsible>
  )
}

function Leases({ nodes }: { readonly nodes: readonly Answering[] }): JSX.Element | null {
  const statuses = nodes.map(({ status }) => status)
  const voters = votersIn(statuses)
  if (voters.length === 0) return null
  const leases = heldLeases(voters, statuses)
  const quorums = statuses.flatMap(({ quorum }) => quorum ?? [])
  const mode = quorums.length === 0 ? '' : `; ${modeWords(quorums.some(({ isSelfNamed }) => isSelfNamed))}`
  return (
    <section>
      <h2>Leases</h2>
      <p class="quiet">{`Granted by ${listWords(voters)}${mode}.`}</p>
      {leases.length === 0 ? (
        <p>No lease is held.</p>
      ) : (
        <Table columns={['Lease', 'Holder', 'Fencing token']}>
          {leases.map(({ name, holder, token }) => (
            <tr key={name}>
              <th scope="row">
                <SafeText text={name} />
              </th>
              <td>{holder}</td>
              <td>{token}</td>
            </tr>
          ))}
        </Table>
      )}
    </section>
  )
}
