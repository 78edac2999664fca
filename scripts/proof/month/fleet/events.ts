/** The events of a month in a fleet. The turnover continues during all of them, and no operator repairs anything. */

import { shuffled } from '../../../../sim/faults/family/draw.ts'
import type { Rng } from '../../../../src/core/model/rng.ts'
import { inLanes } from '../../../support/lanes.ts'
import { withClient } from '../../served-cluster.ts'
import { type Event, waitOutOutage } from '../event.ts'
import { untilEqual } from '../waits.ts'
import { CALLER_HOSTS, type Fleet, PODS, type Pod, podName, SMALL_ZONE, STARTS_AT_ONCE } from './fleet.ts'

const PODS_AT_NIGHT = 12
/** More pods than the turnover starts during an outage. */
const FUTURE_PODS = 10

export const EVERYDAY_EVENTS: readonly Event<Fleet>[] = [
  { kind: 'deploy', run: deploy },
  { kind: 'killed pods', run: kill },
  { kind: 'scale down and up', run: scale },
  { kind: 'paused pods', run: pause },
  { kind: 'partition', run: partition },
]

async function deploy(fleet: Fleet, rng: Rng): Promise<string> {
  const old = shuffled(rng, fleet.free)
  await inLanes(STARTS_AT_ONCE, old.length, async (at) => {
    const pod = old[at]
    // The turnover may have come first.
    if (pod?.state === 'free') await fleet.replace(pod)
  })
  return `${old.length} pods, ${STARTS_AT_ONCE} at a time`
}

async function kill(fleet: Fleet): Promise<string> {
  const victims = await reserveVictims(fleet)
  await fleet.kill(victims)
  await Promise.all(victims.map((pod) => fleet.addSuccessor(pod)))
  return describe(victims)
}

async function scale(fleet: Fleet, rng: Rng): Promise<string> {
  const surplus = shuffled(rng, fleet.dispensable).slice(0, PODS - PODS_AT_NIGHT)
  await Promise.all(surplus.map((pod) => fleet.stop(pod)))
  const details = await waitOutOutage(`${PODS_AT_NIGHT} pods`, rng)
  await inLanes(STARTS_AT_ONCE, surplus.length, (at) => fleet.addSuccessor(surplus[at] as Pod))
  return details
}

async function pause(fleet: Fleet, rng: Rng): Promise<string> {
  const victims = await reserveVictims(fleet)
  for (const { program } of victims) program.pause()
  const details = await waitOutOutage(describe(victims), rng)
  for (const { program } of victims) program.resume()
  await release(fleet, victims)
  return details
}

async function partition(fleet: Fleet, rng: Rng): Promise<string> {
  const victims = await reserveVictims(fleet)
  const cutOffFrom = (names: readonly string[]): Promise<unknown> =>
    Promise.all(victims.map(({ host }) => withClient(fleet.urlOf(host), (client) => client.admin.fault(names))))
  const others = fleet.pods.filter((pod) => pod.state !== 'ended' && !victims.includes(pod))
  const futureNames = Array.from({ length: FUTURE_PODS }, (_, at) => podName(fleet.pods.length + at))
  await cutOffFrom([...others.map(({ name }) => name), ...futureNames])
  const details = await waitOutOutage(describe(victims), rng)
  await Promise.all(victims.map((pod) => fleet.order(pod)))
  await cutOffFrom([])
  await release(fleet, victims)
  return details
}

/** Returns the pods of the small zone, with their voter first. Losing two voters without disks would need an operator. */
async function reserveVictims(fleet: Fleet): Promise<readonly Pod[]> {
  let victims: readonly Pod[] = []
  await untilEqual(
    `one of three available voters is in the zone ${SMALL_ZONE}`,
    { available: 3, inZone: 1 },
    async () => {
      const { quorum } = await withClient(fleet.urlOf(CALLER_HOSTS[0] ?? ''), (client) => client.admin.status())
      const pods = fleet.free.filter(({ zone }) => zone === SMALL_ZONE)
      const voters = pods.filter(({ name }) => quorum?.available.includes(name))
      victims = [...new Set([...voters, ...pods])]
      return { available: quorum?.available.length, inZone: voters.length }
    },
  )
  for (const pod of victims) pod.state = 'reserved'
  return victims
}

/** A pod that stopped before it had found the others again could not hand over its writes. */
async function release(fleet: Fleet, victims: readonly Pod[]): Promise<void> {
  await fleet.untilComplete()
  for (const pod of victims) pod.state = 'free'
}

function describe(victims: readonly Pod[]): string {
  const [voter, ...others] = victims.map(({ name }) => name)
  return [`${voter} (a voter)`, ...others].join(', ')
}
