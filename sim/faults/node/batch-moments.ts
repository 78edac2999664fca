/** Recognizes the messages of agreed batches and their repairs, at which the fault `interrupt` can strike. */

import type { Body } from '../../../src/core/protocol/message.ts'

/** In order. The coordinator sends `claim` and `confirm`, and receives the other two. */
export const BATCH_MOMENTS = ['claim', 'grant', 'confirm', 'confirmed'] as const

export function isBatchMoment(moment: string): boolean {
  return BATCH_MOMENTS.some((one) => one === moment)
}

export class BatchMoments {
  /** The coordinator and number of each attempt whose claim has arrived. */
  readonly #attempts = new Set<string>()

  /** Single-key calls use the same kinds of messages, except `claim`. */
  of(body: Body, from: string, to: string): readonly string[] {
    if (body.kind !== 'agreement') return []
    for (const { kind, attempt } of body.messages) if (kind === 'claim') this.#attempts.add(`${from} ${attempt}`)
    const ofBatches = body.messages.filter(({ kind, attempt }) => {
      const coordinator = kind === 'claim' || kind === 'confirm' ? from : to
      return this.#attempts.has(`${coordinator} ${attempt}`)
    })
    return ofBatches.map(({ kind }) => kind)
  }
}
