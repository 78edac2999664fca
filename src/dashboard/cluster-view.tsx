/** The Cluster view: a diagram, health checks with advice, events, charts, and the state of each node. */

import type { JSX, RenderableProps } from 'preact'
import { useContext } from 'preact/hooks'
import { type NodeView, sidesOf } from '../diagnosis/node-inspection.ts'
import { modeWords, quorumWords } from '../diagnosis/quorum.ts'
import { heldLeases, votersIn } from '../diagnosis/voters.ts'
import { duration, listWords, NAMES_MAX, namesOrCount, signed, statusWord } from '../diagnosis/words.ts'
import { Charts } from './charts.tsx'
import { ClusterPicture } from './cluster-picture.tsx'
import { MemoryView } from './memory-view.tsx'
import { type Answered, type ClusterAnswer, type History, type NodeAnswer, usePolled } from './parts/server-call.ts'
import { Fact, SafeText, Table } from './parts/table.tsx'
import { Access } from './parts/use-client.ts'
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

export function ClusterView({ answer, failure }: Answered<ClusterAnswer>): JSX.Element {
  const history = usePolled<History>('history', useContext(Access).token, HISTORY_EVERY_MS).answer
  if (answer === undefined) return <p class="quiet">{failure?.message ?? 'Querying all nodes…'}</p>
  const all = answer.nodes.toSorted(byName)
  const nodes = all.filter((node): node is Answering => node.status !== undefined && node.members !== undefined)
  const hasProblem = failure !== undefined || answer.findings.some(({ verdict }) => verdict === 'fail')
  return (
    <>
      <Headline all={answer.nodes} nodes={nodes} hasProblem={hasProblem} />
      {failure !== undefined && (
        <p role="alert" class="notice fail">
          {failure.message} This is the last state that it reported.
        </p>
      )}
      <ClusterPicture nodes={answer.nodes} />
      <Findings findings={answer.findings} />
      {history !== undefined && <Timeline events={history.events} />}
      {history !== undefined && <Charts nodes={history.nodes.toSorted(byName)} />}
      <Connectivity all={all} nodes={nodes} />
      <Collapsible title="Memory" length={nodes.length}>
        <MemoryView statuses={nodes.map(({ status }) => status)} />
      </Collapsible>
      <Nodes nodes={all} />
      <Leases nodes={nodes} />
    </>
  )
}

function Headline({ all, nodes, hasProblem }: Answers & { readonly hasProblem: boolean }): JSX.Element {
  // A node that starts knows no members yet.
  const sides = sidesOf(nodes.filter(({ members }) => members.length > 0))
  const silent = all.filter(({ status }) => status === undefined).map(({ name }) => name)
  const isPartitioned = sides.length > 1
  const needsAttention = hasProblem || isPartitioned || silent.length > 0
  return (
    <section class={`headline ${needsAttention ? 'warn' : 'ok'}`}>
      <div role="status">
        <h2>{sidesSentence(sides)}</h2>
      </div>
      {isPartitioned && (
        <p>
          Each side accepts reads and writes, but sees only its own writes. When the partition heals, all nodes receive
          all writes. If two sides wrote the same key, the later write wins.
        </p>
      )}
      {silent.length > 0 && <p>{namesOrCount(silent)} did not respond to this server.</p>}
      {nodes.length > 0 && <p>{isPartitioned ? partitionSentence(nodes, sides) : stalenessSentence(nodes)}</p>}
    </section>
  )
}

function sidesSentence(sides: readonly (readonly string[])[]): string {
  const [first = [], ...others] = sides
  if (others.length > 0) return `Network partition: ${sides.map(namesOrCount).join(' | ')}`
  if (first.length === 0) return 'No node is ready'
  return first.length === 1 ? `${first[0]} is the only active node` : `${namesOrCount(first)} are connected`
}

function partitionSentence(nodes: readonly Answering[], sides: readonly (readonly string[])[]): string {
  const sideOf = (name: string): readonly string[] | undefined => sides.find((side) => side.includes(name))
  const silentMs = nodes.flatMap(({ name: observer, members }) =>
    members
      .filter(({ name }) => sideOf(name) !== undefined && sideOf(name) !== sideOf(observer))
      .map((member) => member.silentMs),
  )
  if (silentMs.length === 0) return 'The sides have not been connected yet.'
  const [who, whose] = sides.length === 2 ? ['Neither side', "the other's"] : ['No side', "the others'"]
  return `${who} has seen ${whose} writes for ${wholeSeconds(Math.min(...silentMs))}.`
}

function stalenessSentence(nodes: readonly Answering[]): string {
  const unknown = nodes.filter(({ status }) => status.stalenessMs === undefined)
  if (unknown.length > 0) {
    const awaited = [...new Set(unknown.flatMap(({ status }) => status.stableTimeAwaits))]
    const [they, their, have, wait] =
      unknown.length === 1 ? ['It', 'its', 'has', 'waits'] : ['They', 'their', 'have', 'wait']
    const why = awaited.length === 0 ? `${have} not met all members yet` : `${wait} for ${namesOrCount(awaited)}`
    return `${namesOrCount(unknown.map(({ name }) => name))} cannot tell how stale ${their} data may be. ${they} ${why}.`
  }
  const age = wholeSeconds(Math.max(0, ...nodes.map(({ status }) => status.stalenessMs ?? 0)))
  const awaited = [...new Set(nodes.flatMap(({ status }) => status.stableTimeAwaits))]
  return awaited.length === 0
    ? `A read at any of these nodes shows every write that is older than ${age}.`
    : `Reads may be missing writes that ${namesOrCount(awaited)} accepted in the last ${age}.`
}

/** Fractions would change the line breaks at each refresh, and move the buttons below. */
function wholeSeconds(ms: number): string {
  return ms > 59_000 ? duration(ms) : `${Math.max(1, Math.ceil(ms / 1_000))} s`
}

function Findings({ findings }: Pick<ClusterAnswer, 'findings'>): JSX.Element {
  const bad = findings.filter(({ verdict }) => verdict !== 'ok')
  const good = findings.filter(({ verdict }) => verdict === 'ok')
  return (
    <section>
      <h2>Health checks</h2>
      {bad.length === 0 && <p class="quiet">No problems found.</p>}
      <ul class="findings">
        {bad.map(({ check, verdict, what, advice }) => (
          <li key={what} class={`notice ${verdict}`}>
            <strong>{verdict === 'fail' ? 'Problem' : 'Warning'}</strong> ({check}): <SafeText text={what} />
            {advice !== undefined && (
              <p>
                → <SafeText text={advice} />
              </p>
            )}
          </li>
        ))}
      </ul>
      {good.length > 0 && (
        <details>
          <summary>{good.length} checks passed</summary>
          <ul>
            {good.map(({ what }) => (
              <li key={what}>
                <SafeText text={what} />
              </li>
            ))}
          </ul>
        </details>
      )}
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
  const { status, roundTripMs, lagEntries, statusForMs, linked } = member
  return (
    <td class={`member ${status}`}>
      <span aria-hidden="true">{SIGNS[status]}</span> {statusWord(status)}
      <small>
        {status === 'alive'
          ? [
              roundTripMs === undefined ? undefined : `${roundTripMs.toFixed(1)} ms`,
              lagEntries === undefined || lagEntries === 0 ? undefined : `${lagEntries.toLocaleString('en-US')} behind`,
              linked ? undefined : 'no direct link',
            ]
              .filter((word) => word !== undefined)
              .join(', ')
          : `for ${duration(statusForMs)}`}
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
