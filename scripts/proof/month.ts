/**
 * A month in an hour. An application uses flags, sessions, rate limits, locks, merged values and watches on four nodes,
 * one of which has no disk. The cluster starts with the latest release and is upgraded. Then the everyday events of
 * `month/events.ts` repeat in random order. After each one, every feature must work on every node, without an operator.
 */

import { shuffled } from '../../sim/faults/family/draw.ts'
import { seededRng } from '../../sim/seeded-rng.ts'
import { Counts } from '../chaos/counts.ts'
import { messageOf, type Say } from '../support/part.ts'
import type { Scope } from '../support/scope.ts'
import { Application } from './month/application.ts'
import { EVERYDAY_EVENTS, type Event, UPGRADE } from './month/events.ts'
import { Site } from './month/site.ts'
import { LATEST_RELEASE, unpackRelease } from './release.ts'

const LOG_TAIL_CHARS = 3_000

interface MonthFlags {
  /** No round of events starts after this time. Each kind of event happens at least once. */
  readonly seconds?: number
  readonly seed?: number
}

export async function month(say: Say, scope: Scope, flags: MonthFlags): Promise<void> {
  const { seconds = 3_600, seed = Math.floor(Math.random() * 2 ** 30) } = flags
  say(`seed ${seed}`)
  const rng = seededRng(seed)
  const released = await unpackRelease(LATEST_RELEASE)
  scope.defer(released.remove)
  const site = await Site.start(scope, released)
  const application = await Application.start(scope, site, released)
  await application.exercise()

  const startMs = performance.now()
  const elapsedSeconds = (): number => Math.round((performance.now() - startMs) / 1_000)
  const happened = new Counts()
  const endure = async ({ kind, run }: Event): Promise<void> => {
    try {
      const details = await run(site, rng)
      const endMs = performance.now()
      await site.untilComplete()
      await application.exercise()
      const checkSeconds = ((performance.now() - endMs) / 1_000).toFixed(1)
      say(`${elapsedSeconds()} s: ${kind}, ${details}; every feature had worked ${checkSeconds} s later`)
      happened.add(kind)
    } catch (error) {
      for (const [at, node] of site.cluster.nodes.entries())
        say(`the log of ${site.nameOf(at)} ends with:\n${node.stderr.text.slice(-LOG_TAIL_CHARS)}`)
      throw new Error(`${kind} at ${elapsedSeconds()} s: ${messageOf(error)}`, { cause: error })
    }
  }

  await endure(UPGRADE)
  do {
    for (const event of shuffled(rng, EVERYDAY_EVENTS)) await endure(event)
  } while (elapsedSeconds() < seconds)

  say(`events: ${happened}`)
  await application.judge(say)
}
