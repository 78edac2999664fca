/** The topology: each node computes its neighbours from the members that it knows. */

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { MemberTable } from '../../../src/core/membership/member-table.ts'
import { MESH_MAX, RINGS, Topology } from '../../../src/core/membership/topology.ts'
import type { MemberStatus } from '../../../src/core/protocol/message.ts'
import { initialHeartbeat } from '../../../src/core/protocol/message.ts'
import { depth } from '../../support/depth.ts'
import { ReplicaBench } from '../replica-bench.ts'

interface Place {
  readonly name: string
  readonly zone: string
  readonly status?: MemberStatus
}

function neighboursOf(self: Place, all: readonly Place[]): Topology {
  const members = new MemberTable()
  for (const { name, zone, status = 'alive' } of all) {
    if (name === self.name) continue
    members.update(
      { heartbeat: initialHeartbeat(`${name}/1/1/aaaaaaaaaa`, 1, 'ws://member', 1, zone), status, suspectedBy: '' },
      0,
    )
  }
  return new Topology({ ...self, address: 'ws://self' }, members)
}

const placesOf = (count: number, zones = 1): Place[] =>
  Array.from({ length: count }, (_, i) => ({ name: `n${i}`, zone: `z${i % zones}` }))

/** The nodes that the first node reaches along the links. */
function reached(links: ReadonlyMap<string, ReadonlySet<string>>, gone: ReadonlySet<string> = new Set()): Set<string> {
  const [first = ''] = [...links.keys()].filter((name) => !gone.has(name))
  const found = new Set([first])
  for (const name of found) for (const next of links.get(name) ?? []) if (!gone.has(next)) found.add(next)
  return found
}

describe('neighbours', () => {
  it('are all members in a small cluster, where dead ones are still dialled', () => {
    const places = [...placesOf(MESH_MAX), { name: 'x', zone: '', status: 'dead' as const }]
    const topology = neighboursOf(places[0] as Place, places)
    expect(topology.isMesh).toBe(true)
    expect(topology.names.size).toEqual(MESH_MAX - 1)
    expect(topology.names.has('x')).toBe(false)
    expect(topology.wants('x')).toBe(true)
  })

  it('in a large cluster number at most eight, are mutual, and connect all nodes', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: MESH_MAX + 1, max: 120 }), fc.integer({ min: 1, max: 4 }), (count, zones) => {
        const places = placesOf(count, zones)
        const links = new Map(places.map((place) => [place.name, neighboursOf(place, places).names]))
        for (const [name, names] of links) {
          expect(names.size).toBeGreaterThanOrEqual(2)
          expect(names.size).toBeLessThanOrEqual(2 * RINGS)
          for (const other of names) expect(links.get(other)?.has(name)).toBe(true)
        }
        expect(reached(links).size).toBe(count)
      }),
      { numRuns: depth(3, 8) },
    )
  })

  it('still connect the other nodes when a tenth is dead and no node knows it yet', () => {
    const places = placesOf(200)
    const links = new Map(places.map((place) => [place.name, neighboursOf(place, places).names]))
    for (let round = 0; round < 10; round++) {
      const gone = new Set(places.filter((_, i) => i % 10 === round).map(({ name }) => name))
      expect(reached(links, gone).size).toBe(180)
    }
  })

  it('are mostly of the same zone, with a few links across in several rings', () => {
    const places = placesOf(90, 3)
    const zones = new Map(places.map(({ name, zone }) => [name, zone]))
    let crossing = 0
    for (const place of places)
      for (const other of neighboursOf(place, places).names) if (zones.get(other) !== place.zone) crossing++
    // Each ring crosses from zone to zone three times, and both ends count.
    expect(crossing).toBeLessThanOrEqual(2 * 3 * RINGS)
    expect(crossing).toBeGreaterThan(2 * 3)
  })

  it('are the only members dialled by a node with a few links; a node without links dials all members', () => {
    const names = placesOf(100).map(({ name }) => name)
    const origins = names.map((name) => `${name}/1/1/aaaaaaaaaa`)
    const bench = new ReplicaBench('a', { log: origins.map((origin) => ({ kind: 'member', origin, address: origin })) })
    const wanted = (calls: number): number => names.filter((name) => bench.replica.wants(name, calls)).length
    expect(wanted(31)).toBe(100)
    bench.step({ kind: 'linkUp', peer: 'n0', heartbeat: initialHeartbeat(`n0/1/1/aaaaaaaaaa`, 1, 'ws://member', 1) })
    expect(wanted(0)).toBe(100)
    expect(wanted(3)).toBeLessThanOrEqual(2 * RINGS)
  })

  it('that are dead are dialled only by the nodes next to them in a ring', () => {
    const places = placesOf(100).map((place, i) => (i === 7 ? { ...place, status: 'dead' as const } : place))
    const alive = places.filter(({ status }) => status === undefined)
    const looking = alive.filter((place) => neighboursOf(place, places).wants('n7')).length
    expect(looking).toBeGreaterThanOrEqual(2)
    expect(looking).toBeLessThanOrEqual(2 * RINGS)
  })

  it('of the same zone get four of five digests, but in a mesh all peers are equal', () => {
    for (const [count, least, most] of [
      [40, 0.75, 0.95],
      [20, 0.4, 0.6],
    ] as const) {
      const bench = ReplicaBench.ready('a', { replica: { zone: 'z0' } })
      for (const { name, zone } of placesOf(count, 2))
        bench.step({
          kind: 'linkUp',
          peer: name,
          heartbeat: initialHeartbeat(`${name}/1/1/aaaaaaaaaa`, 1, 'ws://member', 1, zone),
        })
      // While a client waits for writes of other nodes, each tick sends a digest to a peer.
      bench.awaitCoverage([['x/1/1/aaaaaaaaaa', 2]], 60_000)
      bench.sent = []
      for (let tick = 0; tick < 250; tick++) bench.advance(0)
      const asked = bench.sent.filter(({ message }) => message.body.kind === 'digest').flatMap(({ to }) => to)
      const near = asked.filter((name) => Number(name.slice(1)) % 2 === 0)
      expect(asked.length).toBeGreaterThan(200)
      expect(near.length / asked.length).toBeGreaterThan(least)
      expect(near.length / asked.length).toBeLessThan(most)
    }
  })
})
