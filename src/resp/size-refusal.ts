/**
 * Errors for values and commands that are too large. Redis accepts 512 MiB, and cache libraries hide errors, so such a
 * refusal would look like a cache that never hits. The node therefore logs it too.
 */

import { HearsayError } from '../core/errors.ts'
import { RespError } from './resp-error.ts'

/** The wording of Redis, which clients recognize. */
const TOO_LONG = 'ERR string exceeds maximum allowed size'
const RAISE_LIMIT = 'raise valueBytesMax (--value-bytes-max) on all nodes, up to 16 MiB, or store smaller values'
const SPLIT_COMMAND = 'send the data in several smaller commands'

export class SizeRefusal extends RespError {
  readonly advice: string

  constructor(reply: string, advice: string = SPLIT_COMMAND) {
    super(reply)
    this.advice = advice
  }
}

export function valueTooLarge(bytes: number, bytesMax: number): SizeRefusal {
  return new SizeRefusal(`${TOO_LONG} (${bytes} bytes, at most ${bytesMax}): ${RAISE_LIMIT}`, RAISE_LIMIT)
}

export function commandTooLarge(): SizeRefusal {
  return new SizeRefusal(`${TOO_LONG}: ${SPLIT_COMMAND}`)
}

/** Returns advice for the operator if the error was caused by a size limit. */
export function sizeAdviceFor(error: unknown): string | undefined {
  if (error instanceof SizeRefusal) return error.advice
  if (error instanceof RespError) return sizeAdviceFor(error.cause)
  if (!(error instanceof HearsayError)) return undefined
  if (error.code === 'ERR_VALUE_TOO_LARGE') return RAISE_LIMIT
  return error.code === 'ERR_BATCH_TOO_LARGE' ? SPLIT_COMMAND : undefined
}
