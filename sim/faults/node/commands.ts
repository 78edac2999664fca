/** Commands of operators. A command cannot be undone, so these faults have no duration. */

import { sendCommand } from '../../cluster/operator-commands.ts'
import { anyOf, shuffled } from '../family/draw.ts'
import type { FaultAt, FaultFamily } from '../family/fault-family.ts'
import { A_NODE, aWhole, ONLY_AWAY } from '../family/fields.ts'

export interface ForgetFault extends FaultAt<'forget'> {
  readonly member: string
}

/** If the forgotten node is still running, it continues under a new origin. */
export const forget: FaultFamily<ForgetFault> = {
  kind: 'forget',
  text: 'an operator tells a node to forget a member, which may still run and return',
  off: ONLY_AWAY,
  strikesMax: 3,
  fields: { node: A_NODE, member: A_NODE },
  draw(rng, { names }) {
    const [node = '', member = node] = shuffled(rng, names)
    return { node, member, forMs: 0 }
  },
  words: ({ node, member }) => `${node} is told to forget ${member}`,
  where: ({ node, member }) => [node, member],
  strike({ node: name, member }, stage) {
    const node = stage.node(name)
    if (node.isServing && !node.isPaused)
      node.host?.command({ kind: 'forget', name: member }, (error) => {
        if (error !== undefined) stage.world.say(`cannot forget ${member}: ${error.message}`, name)
      })
    return () => undefined
  },
}

export interface SyncFault extends FaultAt<'sync'> {
  readonly peer: string
}

/** The command is harmless. It may fail if a link breaks, but must always be answered. */
export const sync: FaultFamily<SyncFault> = {
  kind: 'sync',
  text: 'an operator tells a node to reconcile with a peer',
  isOrder: true,
  strikesMax: 3,
  fields: { node: A_NODE, peer: A_NODE },
  draw(rng, { names }) {
    const [node = '', peer = node] = shuffled(rng, names)
    return { node, peer, forMs: 0 }
  },
  words: ({ node, peer }) => `${node} is told to compare itself with ${peer}`,
  where: ({ node, peer }) => [node, peer],
  strike({ node: name, peer }, stage) {
    sendCommand(stage.node(name), { kind: 'sync', peer }, stage.history, (host, done) =>
      host.command({ kind: 'sync', peer }, (error, report) => {
        if (error !== undefined) stage.world.say(`cannot compare with ${peer}: ${error.message}`, name)
        else if (report !== undefined) {
          const { pulled, differed, taken, removed } = report
          const words = `compared with ${peer}: ${pulled} pulled, ${differed} differed, ${taken} taken, ${removed} removed`
          stage.world.say(words, name)
        }
        done(error, report)
      }),
    )
    return () => undefined
  },
}

/** Operators reset a clock after a wall clock ran far ahead and was corrected. */
export const resetClock: FaultFamily<FaultAt<'resetClock'>> = {
  kind: 'resetClock',
  text: 'an operator resets the hybrid clock of a node to its wall clock',
  off: ONLY_AWAY,
  strikesMax: 2,
  fields: { node: A_NODE },
  draw: (rng, { names }) => ({ node: anyOf(rng, names), forMs: 0 }),
  words: ({ node }) => `${node} is told to go by its wall clock again`,
  strike({ node: name }, stage) {
    sendCommand(stage.node(name), { kind: 'resetClock' }, stage.history, (host, done) =>
      host.command({ kind: 'resetClock' }, (error) => {
        if (error !== undefined) stage.world.say(`cannot reset the clock: ${error.message}`, name)
        done(error)
      }),
    )
    return () => undefined
  },
}

export interface SeatFault extends FaultAt<'seat'> {
  /** The index of the seat, modulo the number of voters. */
  readonly seat: number
  /** The new voter. If this node is already a voter, a non-voter is chosen instead. */
  readonly node: string
}

const SEAT_MAX = 6

/** The new voter recovers the promises made under this seat from the other voters. */
export const seat: FaultFamily<SeatFault> = {
  kind: 'seat',
  text: 'an operator replaces a voter with another node',
  off: 'only the scenarios elections and agreed use it',
  isOrder: true,
  fields: { seat: aWhole(0, SEAT_MAX), node: A_NODE },
  draw: (rng, { names }) => ({ seat: Math.floor(rng() * (SEAT_MAX + 1)), node: anyOf(rng, names), forMs: 0 }),
  words: ({ seat: at, node }) => `${node} takes the seat ${at} of a voter`,
  strike({ seat: at, node }, { nodes, world }) {
    const asked = nodes.find(({ isServing, isPaused }) => isServing && !isPaused)?.host
    const holders = asked?.replica.voting.election.seats.holders ?? []
    const former = holders[at % Math.max(1, holders.length)]
    const isVoter = (name: string): boolean => holders.some((holder) => holder.node === name)
    const next = [node, ...nodes.map(({ name }) => name)].find((name) => !isVoter(name))
    if (former === undefined || next === undefined) return () => undefined
    asked?.command({ kind: 'replaceVoter', former: former.node, next }, (error) => {
      const outcome = error === undefined ? 'votes' : `does not vote: ${error.message}`
      world.say(`${next} takes the seat of ${former.node} and ${outcome}`, asked.name)
    })
    return () => undefined
  },
}
