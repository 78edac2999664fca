/** A forgotten member excuses a lost write only if it really was away, and a cut-off node keeps the values that it had. */

import { describe, expect, it } from 'vitest'
import type { SimNode } from '../../sim/cluster/sim-node.ts'
import { Circumstances } from '../../sim/oracle/circumstances.ts'
import type { Plan, Step } from '../../sim/plan/plan.ts'
import { planWith } from '../../sim/scenarios/scenario.ts'
import { SIM_EPOCH_MS } from '../../sim/time/world.ts'
import type { Entry, Version } from '../../src/core/model/entry.ts'
import { hlcFromUnixMs } from '../../src/core/model/hybrid-clock.ts'
import type { Input } from '../../src/core/protocol/step.ts'

const FORGET_AFTER_MS = 20_000
const CUT_MS = 10_000
const LIMIT_BYTES = 8_000
const ONE_WAY: Step = { kind: 'oneWay', atMs: 0, forMs: 9_000, from: ['a'], to: ['c'] }

const runOf = (name: string): string => `${name}/1/0/aaaaaaaaaa`
const writeOf = (name: string, ms: number): Version => ({ origin: runOf(name), time: hlcFromUnixMs(SIM_EPOCH_MS + ms) })

/** Nodes with one letter as their name, which all hear each other until `CUT_MS`. */
class Cluster {
  readonly circumstances = new Circumstances()
  #nowMs = 0

  constructor(names: string, more: Partial<Plan> = {}) {
    const plan = planWith({ seed: 1, nodes: 3, lengthMs: 90_000, steps: [], forgetAfterMs: FORGET_AFTER_MS, ...more })
    this.circumstances.follow({ plan, wasWrongClockBelieved: () => false, hasProgramCausedFault: () => false })
    this.talk(CUT_MS, names)
  }

  /** Only the nodes within each part hear each other. */
  talk(forMs: number, ...parts: readonly string[]): this {
    for (const untilMs = this.#nowMs + forMs; this.#nowMs < untilMs; this.#nowMs += 1_000)
      for (const part of parts)
        for (const from of part)
          for (const to of part.replace(from, ''))
            this.step(to, { kind: 'message', from, message: { heartbeat: { origin: runOf(from) } } })
    return this
  }

  step(name: string, input: object, sparedBytes = 0, hasHeldRenewal = true): this {
    const memory = { limits: { smallest: { bytes: LIMIT_BYTES } } }
    const node = {
      name,
      host: { replica: { origin: runOf(name), memory, store: { sparedBytes, hasHeldRenewal } } },
    } as SimNode
    this.circumstances.stepped(node, input as Input, this.#nowMs)
    return this
  }

  wasAway(name: string, node: string, ...members: readonly string[]): boolean {
    return this.circumstances.wasAway(writeOf(name, CUT_MS + 1_000), { node, atMs: this.#nowMs }, members)
  }

  /** Whether `node` must keep a value that a has touched. */
  mustKeep(node: string, writtenMs = CUT_MS / 2): boolean {
    const touch = writeOf('a', writtenMs + CUT_MS)
    return this.circumstances.mustKeepFor(touch, writeOf('b', writtenMs) as Entry, { node, atMs: this.#nowMs })
  }
}

describe('a forgotten member', () => {
  it('was away if a majority has not heard it for forgetAfterMs', () => {
    expect(new Cluster('abc').talk(FORGET_AFTER_MS, 'ab').wasAway('c', 'a', 'b')).toBe(true)
  })

  it('was away for a node that hears nobody', () => {
    expect(new Cluster('abc').talk(FORGET_AFTER_MS, 'ab').wasAway('a', 'c')).toBe(true)
  })

  it('was not away if another member has heard it since', () => {
    const cluster = new Cluster('abc').talk(FORGET_AFTER_MS / 2, 'ab').talk(FORGET_AFTER_MS / 2, 'ac')
    expect(cluster.wasAway('b', 'c', 'a')).toBe(false)
  })

  it('was not away only because the other shops never hear it', () => {
    const cluster = new Cluster('ha').talk(FORGET_AFTER_MS, 'ha', 'hb', 'hc').talk(FORGET_AFTER_MS / 2, 'hb', 'hc')
    expect(cluster.wasAway('a', 'h', 'b', 'c')).toBe(false)
    expect(cluster.talk(FORGET_AFTER_MS / 2, 'hb', 'hc').wasAway('a', 'h', 'b', 'c')).toBe(true)
  })

  it('was away if an operator has forgotten it, however recently it was heard', () => {
    expect(new Cluster('abc').step('a', { kind: 'forget', name: 'c' }).wasAway('c', 'a', 'b')).toBe(true)
  })
})

describe('a node that is cut off for longer than forgetAfterMs', () => {
  const cutOff = (cluster = new Cluster('abc')): Cluster => cluster.talk(FORGET_AFTER_MS, 'ab')

  it('must keep the values that it had', () => {
    expect(cutOff().mustKeep('c')).toBe(true)
  })

  it('must keep them for an author that has left, and that an operator has then forgotten', () => {
    const cluster = new Cluster('abc', { steps: [{ kind: 'remove', atMs: 25_000, forMs: 0, node: 'a', how: 'leave' }] })
    expect(cutOff(cluster).step('c', { kind: 'forget', name: 'a' }).mustKeep('c')).toBe(true)
  })

  it('must keep them if the other side shuts down during the partition', () => {
    expect(cutOff().step('a', { kind: 'shutdown' }).step('b', { kind: 'shutdown' }).mustKeep('c')).toBe(true)
  })

  it('must keep them if nodes join the other side', () => {
    expect(cutOff().talk(CUT_MS, 'abxy').mustKeep('c')).toBe(true)
  })

  it('must keep them if a node of the other side is down', () => {
    expect(cutOff().talk(FORGET_AFTER_MS, 'a').mustKeep('c')).toBe(true)
  })

  it('must keep them if a third node has lost its disk', () => {
    const cluster = cutOff()
    cluster.circumstances.setBack('b')
    expect(cluster.mustKeep('c')).toBe(true)
  })

  it('must keep them if a one-way partition begins when all nodes have them', () => {
    expect(cutOff(new Cluster('abc', { steps: [{ ...ONE_WAY, atMs: CUT_MS }] })).mustKeep('c')).toBe(true)
  })

  it.each(['a', 'c'])('need not keep them if %s, the author or the node itself, has lost its disk', (name) => {
    const cluster = cutOff()
    cluster.circumstances.setBack(name)
    expect(cluster.mustKeep('c')).toBe(false)
  })

  it('must keep them if new nodes make its side a majority', () => {
    expect(cutOff().talk(CUT_MS, 'ab', 'cxy').mustKeep('c')).toBe(true)
  })

  it('need not keep them if an operator has forgotten a running member', () => {
    expect(cutOff().step('c', { kind: 'forget', name: 'a' }).mustKeep('c')).toBe(false)
  })

  it('need not keep a later value', () => {
    expect(cutOff().mustKeep('c', 2 * CUT_MS)).toBe(false)
  })

  it('need not keep them after a one-way partition', () => {
    expect(cutOff(new Cluster('abc', { steps: [ONE_WAY] })).mustKeep('c')).toBe(false)
  })

  it('need not keep them for a minority while it is short of memory', () => {
    const { circumstances } = new Cluster('abc').talk(FORGET_AFTER_MS, 'bc')
    const collector = { node: 'c', atMs: circumstances.nowMs, isCrowded: true }
    expect(circumstances.mustKeepFor(writeOf('a', 1.5 * CUT_MS), writeOf('b', CUT_MS / 2) as Entry, collector)).toBe(
      false,
    )
  })

  it('must keep them if its side is a majority', () => {
    expect(new Cluster('abc').talk(FORGET_AFTER_MS, 'bc').mustKeep('c')).toBe(true)
  })

  it('must keep them if the others shut down just before', () => {
    const cluster = new Cluster('abc').step('a', { kind: 'shutdown' }).step('b', { kind: 'shutdown' })
    expect(cutOff(cluster.talk(1_000, 'abc')).mustKeep('c')).toBe(true)
  })

  it('need not keep them if it has lost members on three occasions', () => {
    const cluster = new Cluster('abcd').talk(CUT_MS, 'abc', 'abd').talk(CUT_MS, 'ac', 'abd')
    expect(cluster.talk(FORGET_AFTER_MS, 'abd').mustKeep('c')).toBe(false)
  })
})

describe('a node that is short of memory', () => {
  function mayDrop(node: string, sparedBytes: number, hasHeldRenewal = true): boolean {
    const partition: Step = { kind: 'partition', atMs: CUT_MS, forMs: 60_000, parts: [['a', 'b'], ['c']] }
    const cluster = new Cluster('abc', { steps: [partition] }).talk(5_000, 'ab')
    return cluster.step(node, { kind: 'tick' }, sparedBytes, hasHeldRenewal).circumstances.mayDropSpared(node)
  }

  it('must keep what fits its reserve', () => {
    expect(mayDrop('a', LIMIT_BYTES / 8)).toBe(false)
  })

  it('may drop more than that on the larger side', () => {
    expect(mayDrop('a', LIMIT_BYTES / 2)).toBe(true)
  })

  it('may drop more than that if it has stored no touch', () => {
    expect(mayDrop('c', LIMIT_BYTES / 2, false)).toBe(true)
  })

  it('must keep everything on the smaller side', () => {
    expect(mayDrop('c', LIMIT_BYTES / 2)).toBe(false)
  })
})
