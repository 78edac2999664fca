/** What happens to one key in the scenario `reverts`, and what it must hold in the end. */

import { toPromise } from '../../src/client/calls/call-promise.ts'
import type { Client } from '../../src/client/client.ts'
import { partsOf } from '../../src/client/client-parts.ts'
import { HearsayError } from '../../src/core/errors.ts'
import type { Rng } from '../../src/core/model/rng.ts'
import type { Expected } from '../checkers/values/harmless-reverts.ts'
import { anyOf, shuffled } from '../faults/family/draw.ts'

type Act = (client: Client) => Promise<unknown>

export interface Incident {
  readonly key: string
  readonly prepare?: Act
  readonly mistake: Act
  /** Runs at a node that is partitioned from that of the mistake. */
  readonly unseenWork?: Act
  /** The mistake of a second writer, who is reverted first. */
  readonly laterMistake?: Act
  /** Somebody else's work, which all nodes receive before the revert writes. */
  readonly newerWork?: Act
  /** Runs once at the node of the revert, while that writes. */
  readonly race?: Act
  /** Runs repeatedly at all nodes, during the reverts and faults. */
  readonly traffic?: Act
  expected(): Expected
}

const STOCK = 1_000
const LONG = { ttl: 3_600_000 }
const BUSY_COUNTERS = 4
const SALE = 5
const VALUES: readonly unknown[] = ['on', 'off', true, false, null, 0, 7, 0.1, 19.99]

export function drawIncidents(prefix: string, rng: Rng): readonly Incident[] {
  return [
    ...Array.from({ length: BUSY_COUNTERS }, (_, at) => busyCounter(`${prefix}stock${at}`, rng)),
    idleCounter(`${prefix}idle`, rng),
    raced(idleCounter(`${prefix}recounted`, rng)),
    restockedCounter(`${prefix}restocked`, rng),
    soldInPartition(`${prefix}sold`, rng),
    revertedInTurn(`${prefix}turns`, rng),
    behindOlderRevert(`${prefix}older`, rng),
    price(`${prefix}price`, rng),
    raced(price(`${prefix}raced`, rng)),
    correctedPrice(`${prefix}corrected`, rng),
    heldLock(`${prefix}lock`),
    movedValue(`${prefix}moved`),
    continuedDocument(`${prefix}text/`),
  ]
}

function idleCounter(key: string, rng: Rng): Incident {
  const expires = rng() < 0.5
  const mistakes: Act[] = [
    (client) => client.delete(key),
    (client) => client.put(key, 5),
    (client) => client.put(key, 0.5),
    (client) => client.put(key, null),
    (client) => client.put(key, STOCK, expires ? {} : LONG),
  ]
  return {
    key,
    async prepare(client) {
      // The node computes the base of a reverted counter. I5 accepts only what a client has put, so put the right one.
      await client.put(key, STOCK)
      await client.delete(key)
      await client.counter(key).add(STOCK, expires ? LONG : {})
    },
    mistake: anyOf(rng, mistakes),
    expected: () => ({ values: [STOCK], expires, isCounter: true }),
  }
}

function busyCounter(key: string, rng: Rng): Incident {
  const idle = idleCounter(key, rng)
  const increments = { applied: 0, unknown: 0, refused: 0 }
  return {
    ...idle,
    async traffic(client) {
      const outcome = await outcomeOf(client.counter(key).add(1))
      increments[outcome]++
    },
    expected() {
      const values = Array.from({ length: increments.unknown + 1 }, (_, more) => STOCK + increments.applied + more)
      return { ...idle.expected(), values }
    },
  }
}

/** The increments lie between two mistakes. */
function restockedCounter(key: string, rng: Rng): Incident {
  const idle = idleCounter(key, rng)
  const delivery = anyOf(rng, [SALE, -STOCK])
  const last = anyOf(rng, [null, 'sold out', 0, 0.5])
  return {
    key,
    async prepare(client) {
      // For I5, as above.
      await client.put(key, STOCK + delivery)
      await idle.prepare?.(client)
    },
    async mistake(client) {
      await client.delete(key)
      await client.counter(key).add(delivery)
      await client.put(key, last)
    },
    // A key that has the right value and expiry is left alone, even as a plain number.
    expected: () => ({ ...idle.expected(), values: [STOCK + delivery], isCounter: last !== STOCK + delivery }),
  }
}

/** A sale survives a concurrent put. Behind `null` no client can read it, so the revert must leave that key alone. */
function soldInPartition(key: string, rng: Rng): Incident {
  const wrong = anyOf(rng, [null, 0])
  return {
    key,
    prepare: (client) => client.put(key, STOCK),
    mistake: (client) => client.put(key, wrong),
    unseenWork: (client) => client.counter(key).add(-SALE),
    expected: () => ({ values: [wrong === null ? null : STOCK - SALE] }),
  }
}

/** The values repeat, so they do not show how far the first revert has reached. */
function revertedInTurn(key: string, rng: Rng): Incident {
  const [right, wrong] = shuffled(rng, VALUES)
  return {
    key,
    prepare: (client) => client.put(key, right),
    mistake: (client) => client.put(key, wrong),
    async laterMistake(client) {
      for (const value of [right, wrong, right]) await client.put(key, value)
    },
    expected: () => ({ values: [right] }),
  }
}

/**
 * A command of version 0.7.0 has restored `second`, without recording what it has undone. If the key had that value
 * at the start too, the revert may have undone everything, and `first` must not return.
 */
function behindOlderRevert(key: string, rng: Rng): Incident {
  const [first, second, third] = shuffled(rng, VALUES)
  const isAmbiguous = rng() < 0.5
  const revert = { kind: 'put', key, value: Buffer.from(JSON.stringify(second)), isRevert: true } as const
  return {
    key,
    async prepare(client) {
      if (isAmbiguous) await client.put(key, second)
      await client.put(key, first)
    },
    mistake: (client) => client.put(key, second),
    async laterMistake(client) {
      await client.put(key, third)
      await toPromise<unknown>((done) => partsOf(client).bytes.write([revert], {}, done, undefined))
    },
    expected: () => ({ values: [isAmbiguous ? second : first] }),
  }
}

function price(key: string, rng: Rng): Incident {
  const old = rng() < 0.5 ? anyOf(rng, VALUES) : undefined
  const wrong = anyOf(rng, VALUES)
  return {
    key,
    prepare: async (client) => old === undefined || client.put(key, old),
    mistake: rng() < 0.5 ? (client) => client.delete(key) : (client) => client.put(key, wrong, LONG),
    expected: () => ({ values: [old] }),
  }
}

/** Whoever writes the same value again wants it too. */
function correctedPrice(key: string, rng: Rng): Incident {
  const value = anyOf(rng, ['disputed', 'new'])
  return {
    ...price(key, rng),
    mistake: (client) => client.put(key, 'disputed'),
    newerWork: (client) => client.put(key, value),
    expected: () => ({ values: [value] }),
  }
}

/** The put must survive whether it precedes the write of the revert or follows it. */
function raced(incident: Incident): Incident {
  let expected = incident.expected()
  return {
    ...incident,
    async race(client) {
      expected = { values: [7] }
      let outcome = await outcomeOf(client.put(incident.key, 7))
      while (outcome !== 'applied') outcome = await outcomeOf(client.put(incident.key, 7))
    },
    expected: () => expected,
  }
}

function heldLock(key: string): Incident {
  return {
    key,
    mistake: (client) => client.put(key, 'holder', { ...LONG, agree: true, ifVersion: null }),
    expected: () => ({ values: ['holder'], expires: true }),
  }
}

function movedValue(key: string): Incident {
  const value = 'the only copy'
  return {
    key,
    prepare: (client) => client.put('unrecorded', value),
    mistake: (client) =>
      client.batch([
        { type: 'put', key, value },
        { type: 'del', key: 'unrecorded' },
      ]),
    expected: () => ({ values: [value] }),
  }
}

/** The keys are those of two Yjs updates, of which the second depends on the first. */
function continuedDocument(prefix: string): Incident {
  const key = `${prefix}#first.0.1`
  return {
    key,
    mistake: (client) => client.put(key, 'a word'),
    newerWork: (client) => client.put(`${prefix}#second.0.1`, 'later work'),
    expected: () => ({ values: ['a word'] }),
  }
}

export async function outcomeOf(call: Promise<unknown>): Promise<'applied' | 'unknown' | 'refused'> {
  try {
    await call
    return 'applied'
  } catch (error) {
    if (!(error instanceof HearsayError)) throw error
    return error.maybeApplied ? 'unknown' : 'refused'
  }
}
