/**
 * A month in an hour. An application uses flags, sessions, rate limits, locks, merged values and watches on a few servers,
 * in a chain of shops, in a fleet of pods, or in another shape of cluster. The everyday events of that shape repeat in random
 * order. After each one, every feature must work, without an operator.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { shuffled } from '../../sim/faults/family/draw.ts'
import { seededRng } from '../../sim/seeded-rng.ts'
import { Counts } from '../chaos/counts.ts'
import { messageOf, type Say } from '../support/part.ts'
import type { Scope } from '../support/scope.ts'
import { Application } from './month/application.ts'
import { embeddedShape } from './month/embedded/shape.ts'
import type { BoundEvent } from './month/event.ts'
import { saveEvidence } from './month/evidence.ts'
import { fleetShape } from './month/fleet/shape.ts'
import { podsShape } from './month/pods/shape.ts'
import { serversShape } from './month/servers/shape.ts'
import type { Shape } from './month/shape.ts'
import { shopsShape } from './month/shops/shape.ts'

type ShapeName = 'servers' | 'shops' | 'fleet' | 'embedded' | 'pods'

export const SHAPES: Readonly<Record<ShapeName, (scope: Scope) => Promise<Shape>>> = {
  servers: serversShape,
  shops: shopsShape,
  fleet: fleetShape,
  embedded: embeddedShape,
  pods: podsShape,
}

/** Ends a stage that hangs, as when a node never starts. */
const STAGE_MS_MAX = 360_000

interface MonthFlags {
  readonly shape?: ShapeName
  /** No round of events starts after this time. Each kind of event happens at least once. */
  readonly seconds?: number
  readonly seed?: number
}

export async function month(say: Say, scope: Scope, flags: MonthFlags): Promise<void> {
  const { shape: shapeName = 'servers', seconds = 3_600, seed = Math.floor(Math.random() * 2 ** 30) } = flags
  say(`${shapeName}, seed ${seed}`)
  const rng = seededRng(seed)
  const shape = await inTime(SHAPES[shapeName](scope))

  const stage = async <T>(what: string, run: () => Promise<T>): Promise<T> => {
    const began = new Date().toISOString()
    try {
      return await inTime(run())
    } catch (error) {
      const failure = `${what}, from ${began} to ${new Date().toISOString()}: ${messageOf(error)}`
      say(failure)
      await saveEvidence(say, shape)
      throw new Error(failure, { cause: error })
    }
  }
  const application = await stage('the start', () => Application.start(scope, shape))
  await stage('the first check', () => application.exercise())

  const startMs = performance.now()
  const elapsedSeconds = (): number => Math.round((performance.now() - startMs) / 1_000)
  const happened = new Counts()
  const endure = async ({ kind, run }: BoundEvent): Promise<void> => {
    const details = await stage(kind, () => run(rng))
    const endMs = performance.now()
    const slowest = await stage(`after ${kind}, ${details}`, async () => {
      await shape.untilComplete()
      return await application.exercise()
    })
    const checkSeconds = ((performance.now() - endMs) / 1_000).toFixed(1)
    say(
      `${elapsedSeconds()} s: ${kind}, ${details}; every feature had worked ${checkSeconds} s later (last: ${slowest})`,
    )
    happened.add(kind)
  }

  for (const event of shape.firstEvents) await endure(event)
  do {
    for (const event of shuffled(rng, shape.everydayEvents)) await endure(event)
  } while (elapsedSeconds() < seconds)

  say(`events: ${happened}`)
  await stage('the verdict', async () => {
    await shape.finish(say)
    await application.judge(say)
  })
}

function inTime<T>(work: Promise<T>): Promise<T> {
  const timeout = sleep(STAGE_MS_MAX, undefined, { ref: false }).then(() => {
    throw new Error(`not over within ${STAGE_MS_MAX / 1_000} s`)
  })
  return Promise.race([work, timeout])
}
