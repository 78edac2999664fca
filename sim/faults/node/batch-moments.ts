/** Recognizes the messages of agreed batches and their repairs, at which the fault `interrupt` can strike. */

import { isBatchKey } from '../../../src/core/model/history-key.ts'
import type { AgreementMessage } from '../../../src/core/protocol/agreement-message.ts'
import type { Body } from '../../../src/core/protocol/message.ts'

export type BatchMoment = BatchRequest | 'grant' | 'decisionConfirmed' | 'valuesConfirmed'

/** `repair` asks for the decision of an abandoned batch, and `reclaim` for a new range in which to write its values. */
type BatchRequest = 'claim' | 'decision' | 'values' | 'repair' | 'reclaim'

/** The messages that a coordinator or a repairing voter sends. It receives all others. */
export const BATCH_REQUESTS: readonly BatchMoment[] = ['claim', 'decision', 'values', 'repair', 'reclaim']
export const BATCH_MOMENTS: readonly BatchMoment[] = [
  ...BATCH_REQUESTS,
  'grant',
  'decisionConfirmed',
  'valuesConfirmed',
]

export function isBatchMoment(moment: string): boolean {
  return BATCH_MOMENTS.some((one) => one === moment)
}

export class BatchMoments {
  /** The sender and number of each claim that has arrived. */
  readonly #claims = new Set<string>()

  of(body: Body, from: string, to: string): readonly (BatchMoment | undefined)[] {
    return body.kind === 'agreement' ? body.messages.map((message) => this.#momentOf(message, from, to)) : []
  }

  #momentOf(message: AgreementMessage, from: string, to: string): BatchMoment | undefined {
    const isClaimOf = (node: string): boolean => this.#claims.has(`${node} ${message.attempt}`)
    switch (message.kind) {
      case 'claim':
        this.#claims.add(`${from} ${message.attempt}`)
        return message.begin === undefined ? 'claim' : 'reclaim'
      case 'ask':
        return isBatchKey(message.key) ? 'repair' : undefined
      case 'grant':
        return isBatchKey(message.key) ? 'grant' : undefined
      case 'confirm':
        return isBatchKey(message.key) ? 'decision' : isClaimOf(from) ? 'values' : undefined
      case 'confirmed':
        return isBatchKey(message.key) ? 'decisionConfirmed' : isClaimOf(to) ? 'valuesConfirmed' : undefined
      default:
        return undefined
    }
  }
}
