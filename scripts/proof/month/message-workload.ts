/**
 * Every server writes a key, and then publishes a message. No subscriber may receive a message twice, or before that write.
 * Messages can be lost, but after each event some must pass between any two servers.
 */

import type { Subscription } from '../../../src/client/index.ts'
import { messageOf } from '../../support/part.ts'
import { CallLoops, isTransient, type StepOutcome } from '../upgrade/call-loops.ts'
import { type Caller, switchedOn, type Workload } from '../upgrade/workload.ts'
import { untilEqual } from './waits.ts'

const PREFIX = 'news/'
/** A read that waited longer could be answered by the next process on that machine, which may lack the write. */
const READ_TIMEOUT_MS = 200

interface Subscriber extends Caller {
  readonly subscription: Subscription
  /** The numbers of all messages that it has received. */
  readonly received: Set<number>
  /** The number of the latest message on each channel. */
  readonly latest: Map<string, number>
}

export class MessageWorkload implements Workload {
  readonly name = 'messages'
  readonly #subscribers: readonly Subscriber[]
  readonly #loops: CallLoops<Caller>
  #published = 0
  #fault: string | undefined

  constructor(callers: readonly Caller[]) {
    this.#subscribers = callers.map((caller) => this.#subscribe(caller))
    this.#loops = new CallLoops(callers, (caller) => this.#publish(caller))
  }

  async exercise(): Promise<void> {
    const earlier = this.#published
    await this.#loops.exercise()
    const subscribers = switchedOn(this.#subscribers)
    const channels = subscribers.map(({ name }) => `${PREFIX}${name}`)
    for (const { name, latest } of subscribers) {
      this.#throwFault()
      const silent = async () => channels.filter((channel) => (latest.get(channel) ?? 0) <= earlier)
      await untilEqual(`no channel is silent for ${name}`, [], silent)
    }
  }

  async judge(): Promise<string> {
    const outcomes = await this.#loops.finish()
    this.#throwFault()
    const counts = this.#subscribers.map(({ received }) => received.size)
    return `${outcomes}; the subscribers received ${counts.join(', ')}, none twice or before its write`
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#loops.stop()
    await Promise.all(this.#subscribers.map(({ subscription }) => subscription.return()))
  }

  async #publish({ name, client }: Caller): Promise<StepOutcome> {
    const number = ++this.#published
    await client.put(`${PREFIX}${name}`, number)
    await client.publish(`${PREFIX}${name}`, number)
    return 'ok'
  }

  #subscribe(caller: Caller): Subscriber {
    const subscription = caller.client.subscribe(PREFIX)
    const subscriber: Subscriber = { ...caller, subscription, received: new Set(), latest: new Map() }
    receive(subscriber).catch((error) => {
      this.#fault ??= `${caller.name}: ${messageOf(error)}`
    })
    return subscriber
  }

  #throwFault(): void {
    if (this.#fault !== undefined) throw new Error(this.#fault)
  }
}

async function receive({ client, subscription, received, latest }: Subscriber): Promise<void> {
  for await (const event of subscription) {
    if (event.type !== 'message') continue
    const { channel } = event
    const number = Number(event.value)
    if (received.has(number)) throw new Error(`message ${number} on ${channel} arrived twice`)
    received.add(number)
    latest.set(channel, number)
    try {
      const written = Number((await client.get(channel, { timeout: READ_TIMEOUT_MS })) ?? 0)
      if (written < number) throw new Error(`message ${number} on ${channel} arrived while its key was ${written}`)
    } catch (error) {
      if (!isTransient(error)) throw error
    }
  }
}
