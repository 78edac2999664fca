/** Faults that cause or disturb reconfigurations: removed nodes, operator commands, and precisely timed failures. */

import { decodeConfiguration } from '../../../src/core/election/base/configuration.ts'
import type { ElectionMessage } from '../../../src/core/protocol/election-message.ts'
import type { OperatorCommand } from '../../../src/core/protocol/step.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import { anyOf, between, shuffled } from '../family/draw.ts'
import type { FaultAt, FaultFamily, FaultStep, Stage } from '../family/fault-family.ts'
import { A_FLAG, A_NODE, A_TIME, NODES_THERE, oneOf, optional } from '../family/fields.ts'
import { BATCH_MOMENTS, type BatchMoment, BatchMoments } from './batch-moments.ts'

const ONLY_MOVING = 'only the scenarios deploys, moving-elections, moving-agreed and agreed-batches use it'
/** An operator forgets a removed node after this time, ms. */
const FORGET_MS = 4_000

export interface RemoveFault extends FaultAt<'remove'> {
  readonly how: 'stop' | 'leave' | 'crash'
  /** No operator forgets the node, so it must leave, or stop without a disk. */
  readonly isUnattended?: boolean
}

export const remove: FaultFamily<RemoveFault> = {
  kind: 'remove',
  text: 'a node stops, leaves or crashes, and is removed with its disk, as in a deploy; an operator forgets it later',
  off: 'only the scenarios with deploys or moving voters use it',
  fields: { node: A_NODE, how: oneOf(['stop', 'leave', 'crash']), isUnattended: optional(A_FLAG) },
  draw: (rng, { names }) => ({
    node: anyOf(rng, names),
    how: anyOf(rng, ['stop', 'leave', 'crash'] as const),
    forMs: 0,
  }),
  words: ({ node, how }) => `${node} is removed by a ${how}`,
  strike({ node: name, how, isUnattended }, stage) {
    const node = stage.node(name)
    const removed = (): void => {
      stage.remove(name)
      if (isUnattended) return
      stage.world.schedule(FORGET_MS, () => {
        for (const { host } of available(stage)) host?.command({ kind: 'forget', name }, () => {})
      })
    }
    if (how === 'crash') removed()
    else if (how === 'stop') node.stop(removed)
    else {
      node.onLeft = removed
      node.host?.command({ kind: 'leave' }, () => {})
    }
    return () => undefined
  },
}

export interface VoterCommandFault extends FaultAt<'voterCommand'> {
  /** The arguments of `voters set`, or empty for `voters auto`. */
  readonly voters: readonly string[]
  readonly isAgain?: boolean
}

export const voterCommand: FaultFamily<VoterCommandFault> = {
  kind: 'voterCommand',
  text: 'an operator switches to fixed or automatic voters',
  off: ONLY_MOVING,
  isOrder: true,
  fields: { node: A_NODE, voters: NODES_THERE, isAgain: optional(A_FLAG) },
  draw(rng, { names }) {
    const count = anyOf(
      rng,
      [0, 0, 1, 3, 5].filter((size) => size <= names.length),
    )
    return { node: anyOf(rng, names), voters: shuffled(rng, names).slice(0, count), forMs: 0 }
  },
  words: ({ node, voters, isAgain }) =>
    `${node} gets the command voters ${voters.length === 0 ? 'auto' : `set ${isAgain ? '--again ' : ''}${voters.join(' ')}`}`,
  strike({ node, voters, isAgain = false }, stage) {
    const command: OperatorCommand =
      voters.length === 0 ? { kind: 'autoVoters' } : { kind: 'nameVoters', nodes: voters, isAgain }
    const { host } = available(stage).find(({ name }) => name === node) ?? {}
    host?.command(command, (error) => stage.world.say(`the command ends: ${error?.message ?? 'done'}`, node))
    return () => undefined
  },
}

/** The messages of a reconfiguration, in order. `frozen` and `decided` carry a configuration in that phase. */
const MOMENTS = ['frozen', 'snapshotQuery', 'snapshot', 'install', 'installed', 'decided'] as const
/**
 * `cut` and `stall` affect all peer links of the victim. `split` isolates the sender and receiver from the other nodes.
 */
const BLOWS = ['crash', 'powerLoss', 'pause', 'cut', 'stall', 'split'] as const
/** `mute` stalls only what the victim sends, so a coordinator still gets its grants, and writes unnoticed. */
export const BATCH_BLOWS: readonly InterruptFault['blow'][] = [...BLOWS, 'mute']

export interface InterruptFault extends FaultStep {
  readonly kind: 'interrupt'
  readonly at: (typeof MOMENTS)[number] | BatchMoment
  readonly victim: 'sender' | 'receiver'
  readonly blow: (typeof BLOWS)[number] | 'mute'
  /** The delay from the message to the failure, and the duration of the failure. */
  readonly afterMs: number
  readonly downMs: number
}

/** A reconfiguration or an agreed batch takes milliseconds, so faults at random times almost never interrupt one. */
export const interrupt: FaultFamily<InterruptFault> = {
  kind: 'interrupt',
  text: 'a node fails or is cut off just when a certain message of a reconfiguration or an agreed batch arrives',
  off: ONLY_MOVING,
  fields: {
    at: oneOf([...MOMENTS, ...BATCH_MOMENTS]),
    victim: oneOf(['sender', 'receiver']),
    blow: oneOf(BATCH_BLOWS),
    afterMs: A_TIME,
    downMs: A_TIME,
  },
  draw: (rng) => ({
    at: anyOf(rng, [...MOMENTS, 'installed', 'decided'] as const),
    victim: anyOf(rng, ['sender', 'receiver'] as const),
    blow: anyOf(rng, BLOWS),
    afterMs: anyOf(rng, [0, 0, 1, 3, 10]),
    downMs: Math.round(between(rng, 50, anyOf(rng, [300, 300, 5_000]))),
    forMs: 6_000,
  }),
  words: ({ at, victim, blow, downMs }) => `at the next message ${at}, its ${victim} gets a ${blow} of ${downMs} ms`,
  where: () => [],
  strike(fault, stage) {
    const { world } = stage
    let state: 'armed' | 'triggered' | 'over' = 'armed'
    let heal: (() => void) | undefined
    const end = (): void => {
      state = 'over'
      heal?.()
      heal = undefined
    }
    const trigger = (sender: SimNode, receiver: SimNode): void => {
      state = 'triggered'
      const [victim, other] = fault.victim === 'sender' ? [sender, receiver] : [receiver, sender]
      world.schedule(fault.afterMs, () => {
        if (state === 'over') return
        world.say(`nemesis: ${fault.blow} of ${victim.name}`)
        heal = deal(fault.blow, victim, other, stage)
        world.schedule(fault.downMs, end)
      })
    }
    const batchMoments = new BatchMoments()
    const listeners = stage.nodes.map((node) =>
      node.onStep((input) => {
        if (state !== 'armed' || input.kind !== 'message') return
        const { body } = input.message
        const moments: readonly (string | undefined)[] =
          body.kind === 'election' ? [momentOf(body.message)] : batchMoments.of(body, input.from, node.name)
        if (moments.includes(fault.at)) trigger(stage.node(input.from), node)
      }),
    )
    return () => {
      for (const stopListening of listeners) stopListening()
      end()
    }
  },
}

function momentOf(message: ElectionMessage): string | undefined {
  return message.kind === 'hold' ? decodeConfiguration(message.state?.value)?.phase.kind : message.kind
}

/** Injects the failure, and returns a function that ends it. */
function deal(blow: InterruptFault['blow'], victim: SimNode, other: SimNode, { network, nodes }: Stage): () => void {
  if (blow === 'pause') return victim.pause()
  if (blow === 'crash' || blow === 'powerLoss') {
    // With `fsync: 'never'`, no data is guaranteed to survive a power loss.
    const losesTail = blow === 'powerLoss' && victim.fsync !== 'never'
    const wasUp = victim.host !== undefined
    victim.crash(losesTail ? 'unsynced' : 'none', losesTail)
    return () => wasUp && victim.start()
  }
  const side = blow === 'split' ? [victim.name, other.name] : [victim.name]
  const isNode = (place: string): boolean => nodes.some(({ name }) => name === place)
  const between = (from: string, to: string): boolean =>
    isNode(from) && isNode(to) && side.includes(from) !== side.includes(to)
  if (blow === 'mute') return network.disturb({ between: (from, to) => from === victim.name && isNode(to), hold: true })
  return network.disturb(blow === 'stall' ? { between, hold: true } : { between, cut: true })
}

function available({ nodes }: Stage): readonly SimNode[] {
  return nodes.filter(({ isServing, isPaused }) => isServing && !isPaused)
}
