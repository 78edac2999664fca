/**
 * Real clients write at a node that is cut off and then crashes, so they fail over to nodes that lack their writes. Each
 * stays idle for a while, and then looks at its key in its own way. The program judges only what the public API gives
 * it: its own write, or a notice before anything older. The crashed node may return in the meantime.
 */

import type { Client } from '../../src/client/client.ts'
import { string } from '../../src/client/codecs/codec.ts'
import { HearsayError } from '../../src/core/errors.ts'
import { SESSION_GUARANTEES } from '../checkers/clients/sessions.ts'
import { anyOf, between } from '../faults/family/draw.ts'
import { Violation } from '../history/violation.ts'
import type { Program } from '../program/program.ts'
import { planWith, type StoryFamily } from './scenario.ts'

const LENGTH_MS = 14_000
/** The cluster has formed by this time. */
const FORMED_MS = 2_000
const IDLE_MS_MAX = 5_000
const NOTICE = 'a notice'

/** Resolves with the value of the key, or with `NOTICE`. */
type Look = (client: Client<string>, key: string) => Promise<string | undefined>

const LOOKS: Readonly<Record<string, Look>> = {
  get: (client, key) => client.get(key),
  getMany: async (client, key) => (await client.getMany([key, 'other']))[0],
  scan: async (client, key) => (await client.scan(key).toArray())[0]?.value,
  async watch(client, key) {
    for await (const event of client.watch({ key })) {
      if (event.type === 'reset') return NOTICE
      if (event.type === 'put') return event.value
    }
    return undefined
  },
  async mirror(client, key) {
    let wasTold = false
    const onReset = (error: HearsayError | undefined): void => {
      wasTold ||= error?.code === 'ERR_BEHIND'
    }
    const mirror = await client.mirror({ prefix: key, onReset }).ready
    mirror.close()
    return wasTold ? NOTICE : mirror.get(key)
  },
}

export const lostWrites: StoryFamily = {
  name: 'lost-writes',
  text: 'A node crashes with the only copy of some writes. Their clients are told, however long they stay idle.',
  draw: (seed) => planWith({ seed, nodes: 3, clients: 0, lengthMs: LENGTH_MS, steps: [] }),
  async program(cluster) {
    const program = cluster as Program
    const [doomed = '', ...others] = program.nodes
    await program.sleep(FORMED_MS)
    const buyers = Object.entries(LOOKS).map(([name, look]) => ({
      key: `order/${name}/`,
      client: program.connect<string>(program.nodes, { codec: string, discover: false }),
      look,
    }))
    await Promise.all(buyers.map(({ client, key }) => client.put(key, 'open', { ack: 'all' })))
    const heal = program.partition(others)
    await Promise.all(buyers.map(({ client, key }) => client.put(key, 'paid')))
    void program.crash(doomed)
    const restart = async (): Promise<void> => {
      await program.sleep(between(program.rng('restart'), 0, 2 * IDLE_MS_MAX))
      void heal()
      void program.start(doomed)
    }
    await Promise.all([restart(), ...buyers.map(({ client, key, look }) => check(program, client, key, look))])
  },
}

async function check(program: Program, client: Client<string>, key: string, look: Look): Promise<void> {
  const rng = program.rng(key)
  await program.sleep(between(rng, 0, IDLE_MS_MAX))
  // None of these may use up the notice.
  const meanwhile = [
    () => program.breakLink(client),
    () => client.mirror({ prefix: 'other', onReset: () => {} }).ready,
    () => client.put(`visit/${key}`, 'now').catch(ignoreUnknownOutcome),
  ]
  await anyOf(rng, meanwhile)()
  await program.sleep(between(rng, 0, IDLE_MS_MAX))
  const shown = await look(client, key).catch(toNotice)
  if (shown === NOTICE) program.count('lossesReported')
  else if (shown === 'paid') program.count('lossesRepaired')
  else throw new Violation(SESSION_GUARANTEES, `a client wrote "paid" to ${key}, and then silently got "${shown}"`)
}

/** If a write was still sent to the crashed node, the next one may refuse its retry. */
function ignoreUnknownOutcome(error: unknown): void {
  const isUnknown = error instanceof HearsayError && error.message.includes('whether the first attempt was applied')
  if (!isUnknown) throw error
}

function toNotice(error: unknown): string {
  if (error instanceof HearsayError && error.code === 'ERR_BEHIND') return NOTICE
  throw error
}
