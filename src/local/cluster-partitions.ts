/**
 * The partitions of a local cluster, which add up. They also place the members that the application has added. Such a
 * member must refuse links itself: a dial that only the other end refuses is still a sign of life, and two added members
 * would stay linked to each other.
 */

import { warnOnce } from '../client/calls/warnings.ts'
import { invalidArgument } from '../core/errors.ts'
import { AddedMember } from './added-member.ts'
import { contentsOf, type OtherContents, untilAddedLinked, untilRecovered } from './group-waits.ts'
import type { LocalNode } from './local-node.ts'
import { type NodeGroup, REPORT_WAIT_MS, type Sides } from './node-group.ts'
import { checkGroups, type NodeContents, repeatedNode, warnOfSingleGroup } from './test-cluster.ts'

export class ClusterPartitions {
  readonly #group: NodeGroup
  readonly #partitions = new Set<Sides>()
  /** The added members that have a side: all of them while a partition names one, and otherwise none. */
  readonly #placed = new Map<string, AddedMember>()

  constructor(group: NodeGroup) {
    this.#group = group
  }

  /** Resolves with a function that ends this partition. After `ERR_INVALID_ARGUMENT`, nothing has changed. */
  async begin(groups: Sides): Promise<() => Promise<void>> {
    // A partition of the nodes alone is registered before the first `await`, so that a later call finds it.
    if (this.#namesAdded(groups)) await this.#placeAdded(groups)
    else {
      checkSides(groups, this.#group.names)
      warnOfSingleGroup(groups, this.#group.names)
    }
    const partition = groups.map((side) => [...side])
    this.#partitions.add(partition)
    await this.#apply()
    await this.warnOfBridges()
    return () => this.#end([partition])
  }

  heal(): Promise<void> {
    return this.#end([...this.#partitions])
  }

  /** The name of the node or placed member that listens at this port. */
  nameAt(port: number): string | undefined {
    const node = this.#group.places.find((place) => place.port === port)
    return (node ?? [...this.#placed.values()].find(({ url }) => Number(url?.port) === port))?.name
  }

  /**
   * Returns a function that reads the data of the added members that are linked or have a side. Like paused nodes, silent
   * ones do not count. A silent member is not asked again, because each attempt would use up the timeout.
   */
  async addedContents(): Promise<OtherContents> {
    const silent = new Set<string>()
    const read = async (): Promise<readonly NodeContents[]> => {
      const members = (await this.#findAdded()).filter(({ name, isLinked }) => isLinked || this.#placed.has(name))
      const contents = members.map(async (member): Promise<NodeContents[]> => {
        const { name } = member
        if (silent.has(name)) return []
        const answer = await member.status()
        // The nodes of the cluster have its data on their disks, however seldom the application syncs its own.
        if (answer.kind === 'answered') return [contentsOf(name, { ...answer.report, logPendingBytes: 0 })]
        if (answer.kind === 'ended') return []
        silent.add(name)
        warnOnce(`converged does not wait for ${name}, which does not answer: is it frozen, or has it dialOnly?`)
        return []
      })
      return (await Promise.all(contents)).flat()
    }
    await read()
    return read
  }

  /** Call it also when a partition ends, since a member may have joined meanwhile. */
  async warnOfBridges(): Promise<void> {
    if (this.#group.sides.length === 0) return
    const bridges = (await this.#findAdded()).filter(({ name, isLinked }) => isLinked && !this.#placed.has(name))
    for (const { name } of bridges)
      warnOnce(
        `${name} is on no side, and may carry writes across the partition: start it first, with faults: true, and name it in a group`,
      )
  }

  async #placeAdded(groups: Sides): Promise<void> {
    const group = this.#group
    const added = await this.#findAdded()
    group.checkOpen()
    checkSides(groups, [...group.names, ...added.map(({ name }) => name)])
    // Repeating the current refusals finds the members that lack the option `faults`.
    const answers = await Promise.all(added.map((member) => member.refuse(group.beyondPartition(member.name))))
    const running = added.filter((_, at) => answers[at]?.kind !== 'ended').map(({ name }) => name)
    warnOfSingleGroup(groups, [...group.names, ...running])
    const ended = groups.flat().filter((name) => !group.names.includes(name) && !running.includes(name))
    for (const name of ended)
      warnOnce(`${name} no longer listens at its address, and gets no side: give it a fixed port if it restarts`)
    for (const member of added) this.#placed.set(member.name, member)
  }

  async #end(partitions: readonly Sides[]): Promise<void> {
    for (const partition of partitions) this.#partitions.delete(partition)
    await this.warnOfBridges()
    const running = await this.#apply()
    await untilAddedLinked(this.#group, running)
    await untilRecovered(this.#group)
  }

  /** Resolves with the names of the placed members that have answered. */
  async #apply(): Promise<readonly string[]> {
    const group = this.#group
    // A member may have restarted at another address.
    const added = this.#placed.size === 0 ? [] : await this.#findAdded()
    const members = added.filter(({ name }) => this.#placed.has(name))
    const partitions = [...this.#partitions]
    if (!partitions.some((groups) => this.#namesAdded(groups))) this.#placed.clear()
    await group.partition(combinedSides(partitions, group.names, [...this.#placed.keys()]))
    const answered = members.map(async (member) => {
      const { kind } = await member.refuse(group.beyondPartition(member.name))
      if (kind === 'silent' && member.url !== undefined)
        warnOnce(
          `${member.name} does not answer, and keeps its former links and cuts: let it run during partition and heal`,
        )
      return kind === 'answered' ? [member.name] : []
    })
    return (await Promise.all(answered)).flat()
  }

  #namesAdded(groups: Sides): boolean {
    return groups.flat().some((name) => !this.#group.names.includes(name))
  }

  /** The added members that the running nodes know, and the placed ones, which they may have forgotten. */
  async #findAdded(): Promise<readonly AddedMember[]> {
    const { nodes, names } = this.#group
    const found = new Map<string, AddedMember>()
    const addFrom = async (node: LocalNode): Promise<void> => {
      for (const member of (await node.members(REPORT_WAIT_MS)) ?? []) {
        // A node with a link knows the current address.
        const isKnown = names.includes(member.name) || found.get(member.name)?.isLinked === true
        if (!isKnown) found.set(member.name, new AddedMember(member, node.place))
      }
    }
    await Promise.all(nodes.map(addFrom))
    return [...new Map([...this.#placed, ...found]).values()]
  }
}

/** Throws `ERR_INVALID_ARGUMENT`. */
function checkSides(groups: Sides, names: readonly string[]): void {
  checkGroups(groups, names)
  const twice = repeatedNode(groups)
  if (twice !== undefined) throw invalidArgument(`${twice} can be on one side only`)
}

/** Two nodes are on the same side unless a partition separates them. One that names no added member separates none. */
function combinedSides(partitions: readonly Sides[], nodes: readonly string[], added: readonly string[]): Sides {
  const placingAdded = partitions.filter((groups) => groups.flat().some((name) => !nodes.includes(name)))
  const sides: string[][] = []
  for (const name of [...nodes, ...added]) {
    const applying = added.includes(name) ? placingAdded : partitions
    const isTogether = (other: string): boolean =>
      applying.every((groups) => groups.some((group) => group.includes(name) && group.includes(other)))
    const [side, otherSide] = sides.filter((others) => others.every(isTogether))
    if (otherSide !== undefined)
      warnOnce(`${name} fits several sides, and joins that of ${side?.[0]}: name it in each partition`)
    if (side === undefined) sides.push([name])
    else side.push(name)
  }
  return sides.length > 1 ? sides : []
}
