/**
 * A workload rather than a fault: an operator sets the voters, and nodes compete for a lease continuously. Each holder
 * increments a counter in the saved state, and either resigns after a while or keeps the lease until it is lost.
 */

import { HearsayError } from '../../../src/core/errors.ts'
import type { Rng } from '../../../src/core/model/rng.ts'
import type { LeaseEvent, LeaseHandle } from '../../../src/core/protocol/step.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import type { World } from '../../time/world.ts'
import { anyOf, between, shuffled } from '../family/draw.ts'
import type { FaultFamily, FaultStep } from '../family/fault-family.ts'
import { A_FLAG, A_TIME, NODES_THERE, optional } from '../family/fields.ts'
import { repeat } from '../family/repeat.ts'

export interface LeasesFault extends FaultStep {
  readonly kind: 'leases'
  /** Empty if other steps of the plan set the voters. */
  readonly voters: readonly string[]
  readonly leaseMs: number
  /** Mean time for which a holder keeps the lease. */
  readonly heldMs: number
  /** Holders save no counter, so the plan may destroy the disks of all voters without losing saved state. */
  readonly isStateless?: boolean
}

export const LEASE_NAME = 'scheduler'
/** How often nodes without an active candidate start a new one. */
const AGAIN_MS = 400
/** Longest time between two saves, ms. */
const SAVE_MS = 500

export const leases: FaultFamily<LeasesFault> = {
  kind: 'leases',
  text: 'an operator sets the voters, and nodes compete for a lease',
  isOrder: true,
  strikesMax: 1,
  fields: { voters: NODES_THERE, leaseMs: A_TIME, heldMs: A_TIME, isStateless: optional(A_FLAG) },
  draw(rng, { names }) {
    const seats = names.length < 3 ? 1 : names.length < 5 ? 3 : anyOf(rng, [3, 3, 5])
    return {
      voters: shuffled(rng, names).slice(0, seats),
      leaseMs: Math.round(between(rng, 1_000, 3_000)),
      heldMs: Math.round(between(rng, 50, 4_000)),
      forMs: Math.round(between(rng, 20_000, 60_000)),
    }
  },
  words: ({ voters, leaseMs }) =>
    `nodes compete for a lease of ${leaseMs} ms${voters.length > 0 ? `; ${voters.join(', ')} vote` : ''}`,
  where: () => [],
  strike(fault, { world, nodes }) {
    const { voters } = fault
    const rng = world.rng('holders')
    const candidates = new Map<string, Candidate>()
    const end = repeat(world, AGAIN_MS, () => {
      for (const node of nodes) {
        const { host } = node
        if (host === undefined || !node.isServing || node.isPaused) continue
        // Imitates applications that call `setVoters` at each start.
        if (voters.includes(node.name) && host.replica.voting.election.seats.epoch === 0)
          host.command({ kind: 'nameVoters', nodes: voters, isAgain: false }, () => {})
        const present = candidates.get(node.name)
        if (present?.host === host && !present.isOver) continue
        candidates.set(node.name, new Candidate(world, node, host, fault, rng))
      }
    })
    return () => {
      end()
      for (const candidate of candidates.values()) candidate.stop()
    }
  },
}

class Candidate {
  readonly host: NonNullable<SimNode['host']>
  isOver = false
  readonly #node: SimNode
  readonly #handle: LeaseHandle
  readonly #world: World
  readonly #heldMs: number
  readonly #isStateless: boolean
  readonly #rng: Rng
  #count = 0

  constructor(
    world: World,
    node: SimNode,
    host: NonNullable<SimNode['host']>,
    { leaseMs, heldMs, isStateless = false }: LeasesFault,
    rng: Rng,
  ) {
    this.#world = world
    this.host = host
    this.#node = node
    this.#heldMs = heldMs
    this.#isStateless = isStateless
    this.#rng = rng
    this.#handle = host.leases.compete(LEASE_NAME, leaseMs, (event) => this.#hear(event))
  }

  /** Resigns the lease. A killed process cannot resign, and a paused one does so after it resumes. */
  stop(): void {
    if (this.isOver || this.#node.host !== this.host) return
    if (this.#node.isPaused) this.#world.schedule(AGAIN_MS, () => this.stop())
    else {
      this.isOver = true
      void this.#handle.resign()
    }
  }

  #hear(event: LeaseEvent | HearsayError): void {
    if (event instanceof HearsayError || event.kind === 'lost') this.isOver = true
    else if (event.kind === 'held') {
      this.#count = Number(Buffer.from(event.state ?? []).toString() || '0')
      this.#world.schedule(this.#rng() * 2 * this.#heldMs, () => this.stop())
      if (this.#isStateless) return
      // Saving sends the fencing token to the voters again, which could mask a bug, so some holders delay it.
      if (this.#rng() < 0.5) this.#save()
      else this.#world.schedule(this.#rng() * SAVE_MS, () => this.#save())
    } else if (event.kind === 'saved') this.#world.schedule(this.#rng() * SAVE_MS, () => this.#save())
  }

  #save(): void {
    if (this.isOver || this.#node.host !== this.host || this.#node.isPaused) return
    void this.#handle.save(Buffer.from(String(++this.#count)))
  }
}
