/**
 * Real clients store a sale and lower the stock in one batch, under the faults of `brisk`. They lose replies and fail
 * over. I53 checks what their scans and mirrors show.
 */

import type { Client } from '../../src/client/client.ts'
import { string } from '../../src/client/codecs/codec.ts'
import type { HearsayError } from '../../src/core/errors.ts'
import type { Rng } from '../../src/core/model/rng.ts'
import { between, pauseMs, shuffled } from '../faults/family/draw.ts'
import { hastened } from '../plan/hastened.ts'
import { drawPlan, SWARM_DEFAULTS } from '../plan/swarm.ts'
import type { Program } from '../program/program.ts'
import { ignoreUnavailable } from '../program/unsteady-line.ts'
import { planWith, type StoryFamily } from './scenario.ts'

/** A younger node doubts every retry from another node, with or without an increment. */
const BEGIN_MS = 6_000
const BUSY_MS = 12_000
const PACE = 4
const SALE_EVERY_MS = 500
const AMOUNT_MAX = 1_000
const LOST_REPLY_SHARE = 0.2
const LOST_REPLY_MS_MAX = 200
/** Share of lost replies whose node is also cut off from its peers. */
const CUT_OFF_SHARE = 0.3
const CUT_OFF_MS_MAX = 3_000
const SCAN_SHARE = 0.3
const PREFIX = 'shop/'
const STOCK = `${PREFIX}stock`

export const sales: StoryFamily = {
  name: 'sales',
  text: 'Clients store a sale and lower the stock in one batch, under all faults and with lost replies. Sales and stock always add up.',
  draw(seed) {
    const shape = { ...SWARM_DEFAULTS, seed, nodes: 3, seconds: (PACE * BUSY_MS) / 1_000, opsPerSecond: 1 }
    const plan = hastened(drawPlan(shape), PACE)
    const steps = plan.steps.map((step) => ({ ...step, atMs: BEGIN_MS + step.atMs }))
    return planWith({ ...plan, lengthMs: BEGIN_MS + BUSY_MS, core: { nodes: [], links: [] }, steps })
  },
  async program(cluster) {
    const program = cluster as Program
    await program.sleep(BEGIN_MS)
    await Promise.all(program.nodes.map((_, till) => runTill(program, program.rng(`till ${till}`))))
  },
}

/** The mirror stays open, so it also shows the state to which the nodes converge. */
async function runTill(program: Program, rng: Rng): Promise<void> {
  const untilMs = program.now() + BUSY_MS
  const client = program.connect<string>(shuffled(rng, program.nodes), { codec: string, discover: false })
  const name = program.placeOf(client)
  const report = (reader: string, values: readonly string[]): void => {
    program.count('batchReads')
    program.tell((listener) => listener.salesRead?.(`${reader} of ${name}`, values))
  }
  const mirror = client.mirror({ prefix: PREFIX, onReset: () => program.count('mirrorResets') })
  mirror.subscribe(() => report('the mirror', [...mirror.values()]))
  for (let sale = 0; program.now() < untilMs; sale++) {
    const losing = rng() < LOST_REPLY_SHARE ? loseReplies(program, rng, client) : undefined
    const [written] = await Promise.all([sell(client, rng, `${PREFIX}${name}/${sale}`).catch(ignoreWriteFault), losing])
    program.count(written === undefined ? 'salesFailed' : 'salesAcknowledged')
    const entries = rng() < SCAN_SHARE ? await client.scan(PREFIX).toArray().catch(ignoreUnavailable) : undefined
    const values = entries?.map(({ value }) => value)
    if (values !== undefined) report('a scan', values)
    await program.sleep(pauseMs(rng, SALE_EVERY_MS))
  }
}

/** The amount is subtracted in two parts, the second of which must build on the first. */
function sell(client: Client<string>, rng: Rng, key: string): Promise<object> {
  const amount = Math.round(between(rng, 1, AMOUNT_MAX))
  const operations = [
    { type: 'put', key, value: `${amount}` },
    { type: 'add', key: STOCK, by: -1 },
    { type: 'add', key: STOCK, by: 1 - amount },
  ] as const
  return client.batch(shuffled(rng, operations))
}

/** The plan also breaks disks, whose error is not retryable. */
function ignoreWriteFault(error: HearsayError): undefined {
  return error.code === 'ERR_DISK_FAILED' ? undefined : ignoreUnavailable(error)
}

async function loseReplies(program: Program, rng: Rng, client: Client<string>): Promise<void> {
  // A partition of the plan keeps each client on one side, so its next node would usually know the first attempt.
  if (rng() < CUT_OFF_SHARE) {
    const heal = program.partition(program.nodes.filter((node) => node !== client.node))
    void program.sleep(between(rng, 0, CUT_OFF_MS_MAX)).then(heal)
  }
  const unmute = program.mute(client)
  await program.sleep(between(rng, 0, LOST_REPLY_MS_MAX))
  program.breakLink(client)
  unmute()
}
