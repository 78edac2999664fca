/** Clients publish and subscribe while they fail over between nodes. I40 checks what they receive. */

import type { Client } from '../../src/client/client.ts'
import { string } from '../../src/client/codecs/codec.ts'
import { HearsayError } from '../../src/core/errors.ts'
import type { Rng } from '../../src/core/model/rng.ts'
import { anyOf, pauseMs, shuffled } from '../faults/family/draw.ts'
import type { Program } from './program.ts'
import { disturbLine } from './unsteady-line.ts'

const PUBLISHERS = 2
const SUBSCRIBERS = 2
const CHANNELS = ['news/a', 'news/b', 'other'] as const
const PREFIXES = ['', 'news/'] as const
const PUBLISH_EVERY_MS = 300
const PUBLISH_TIMEOUT_MS = 2_000

export async function exchangeMessages(program: Program, forMs: number): Promise<void> {
  const untilMs = program.now() + forMs
  const start = (role: typeof publish, count: number): readonly Promise<void>[] =>
    Array.from({ length: count }, (_, at) => {
      const rng = program.rng(`${role.name} ${at}`)
      const client = program.connect<string>(shuffled(rng, program.nodes), { codec: string, discover: false })
      return role(program, rng, client, untilMs)
    })
  await Promise.all([...start(publish, PUBLISHERS), ...start(subscribe, SUBSCRIBERS)])
}

/** Each message is unique within the run. */
async function publish(program: Program, rng: Rng, client: Client<string>, untilMs: number): Promise<void> {
  for (let count = 1; program.now() < untilMs; count++) {
    try {
      const text = `message ${count} of ${program.placeOf(client)}`
      await client.publish(anyOf(rng, CHANNELS), text, { timeout: PUBLISH_TIMEOUT_MS })
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error
      program.count('publishesFailed')
    }
    await program.sleep(pauseMs(rng, PUBLISH_EVERY_MS))
  }
}

/** The subscription stays open until the end of the run. */
async function subscribe(program: Program, rng: Rng, client: Client<string>, untilMs: number): Promise<void> {
  const subscriber = { name: program.placeOf(client), prefix: anyOf(rng, PREFIXES) }
  const listen = async (): Promise<void> => {
    for await (const event of client.subscribe(subscriber.prefix)) {
      program.count(event.type === 'gap' ? 'messageGaps' : 'messagesReceived')
      program.tell((listener) => listener.messageReceived?.(subscriber, event))
    }
  }
  await Promise.race([listen(), disturbLine(program, rng, client, untilMs)])
}
