/** Applies undos to a node. Every write is conditional on the entry that was read, so a newer write is never replaced. */

import { toPromise } from '../client/calls/call-promise.ts'
import type { Client } from '../client/client.ts'
import { partsOf } from '../client/client-parts.ts'
import { mergedTypeAt } from '../client/merged-type.ts'
import { type ErrorCode, HearsayError } from '../core/errors.ts'
import { revisionsOf } from '../core/history/revision.ts'
import type { Change } from '../core/model/write-request.ts'
import { isSameValue, stateOf } from './key-states.ts'
import type { Undo } from './undo.ts'
import { CHANGED_SINCE, type Verdict, verdictOn } from './verdict.ts'

const BATCH_KEYS = 500
const BATCH_BYTES = 1024 * 1024
/** How many keys are restored concurrently if they cannot share a batch. */
const CONCURRENT_KEYS = 16
/** A counter may be incremented between the read and the write. */
const ATTEMPTS_MAX = 200
/** These errors concern one key, and do not end the revert. */
const KEY_ERRORS: readonly ErrorCode[] = [
  'ERR_VERSION_CHANGED',
  'ERR_NOT_ALLOWED',
  'ERR_VALUE_TOO_LARGE',
  'ERR_INVALID_ARGUMENT',
]

/** How a key is written. Only plain writes can share a batch. */
type Way = 'plain' | 'agreed' | 'counter'

interface ReverterOptions {
  /** The time of the node, in Unix ms. */
  readonly clock: () => number
  /** Whether all plain values get agreed writes, and not only those whose latest write was one. */
  readonly agree: boolean
}

export class Reverter {
  readonly #client: Client<Uint8Array>
  readonly #options: ReverterOptions

  constructor(client: Client<Uint8Array>, options: ReverterOptions) {
    this.#client = client
    this.#options = options
  }

  /** What `apply` would do now, in the same order. */
  async preview(undos: readonly Undo[]): Promise<readonly Verdict[]> {
    const keys = undos.map(({ latest }) => latest.key)
    const read = keys.length === 0 ? [] : await partsOf(this.#client).bytes.readMany(keys, true, undefined)
    const verdicts = undos.map(async (undo, at) => {
      const entry = read[at]?.entry
      const mayHaveIncrements = undo.lostCount !== undefined && !isSameValue(undo.latest.after, stateOf(entry))
      const isCounter = mayHaveIncrements && (await this.#isCounter(undo))
      return verdictOn(undo, entry, isCounter, this.#options.clock())
    })
    return Promise.all(verdicts)
  }

  /** Reports each verdict as soon as its write has succeeded, so an error leaves none unreported. */
  async apply(undos: readonly Undo[], report: (verdict: Verdict) => Promise<void>): Promise<void> {
    const verdicts = await this.preview(undos)
    const singles = undos.map((undo, at) => ({ undo, way: this.#wayOf(undo, verdicts[at]) }))
    const batched = verdicts.filter((_, at) => singles[at]?.way === 'plain')
    const refusal = await this.#write(batched.flatMap((one) => (one.kind === 'restored' ? one.changes : [])))
    if (refusal === undefined) for (const verdict of batched) await report(verdict)
    const rest = singles.filter(({ way }) => way !== 'plain' || refusal !== undefined).values()
    const work = async (): Promise<void> => {
      for (const { undo, way } of rest) await report(await this.#applyOne(undo, way))
    }
    const ends = await Promise.allSettled(Array.from({ length: CONCURRENT_KEYS }, work))
    for (const end of ends) if (end.status === 'rejected') throw end.reason
  }

  #wayOf({ latest }: Undo, verdict: Verdict | undefined): Way {
    if (verdict?.kind === 'restored' && [verdict.from.kind, verdict.to.kind].includes('counter')) return 'counter'
    return this.#options.agree || latest.isAgreed ? 'agreed' : 'plain'
  }

  async #isCounter({ latest }: Undo): Promise<boolean> {
    return (await mergedTypeAt(this.#client.admin, latest.key)) === 'counter'
  }

  async #applyOne(undo: Undo, way: Way): Promise<Verdict> {
    const { key } = undo.latest
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      const outcome = await this.#attempt(undo, way).catch(asKeyError)
      if (!(outcome instanceof HearsayError)) return outcome
      if (outcome.code !== 'ERR_VERSION_CHANGED') return { kind: 'skipped', key, reason: outcome.message }
    }
    return { kind: 'skipped', key, reason: 'keeps changing; pause its writers, and run the command again' }
  }

  async #attempt(undo: Undo, way: Way): Promise<Verdict | HearsayError> {
    const { bytes } = partsOf(this.#client)
    const { key } = undo.latest
    const agree = way === 'agreed'
    const isCounter = way === 'counter' && (await this.#isCounter(undo))
    const reading = agree ? bytes.readAgreed(key, true, {}) : bytes.read(key, true, undefined)
    // The value of a counter does not show whether somebody has set it meanwhile, but the history does.
    const [{ entry }, isOutdated] = await Promise.all([reading, way === 'counter' && this.#isOutdated(undo)])
    if (isOutdated) return { kind: 'skipped', key, reason: CHANGED_SINCE }
    const verdict = verdictOn(undo, entry, isCounter, this.#options.clock())
    return verdict.kind === 'restored' ? ((await this.#write(verdict.changes, agree)) ?? verdict) : verdict
  }

  /** Whether the key has a newer revision than the undo knows. */
  async #isOutdated({ latest }: Undo): Promise<boolean> {
    const newer = await this.#client.keys({ gte: revisionsOf(latest.key), lt: latest.storedKey, limit: 1 }).toArray()
    return newer.length > 0
  }

  /** Resolves with the error if the node refuses the changes because of one key. */
  async #write(changes: readonly Change[], agree = false): Promise<HearsayError | undefined> {
    if (changes.length === 0) return undefined
    const written = toPromise<unknown>((done) => partsOf(this.#client).bytes.write(changes, { agree }, done, undefined))
    return written.then(() => undefined, asKeyError)
  }
}

function asKeyError(error: unknown): HearsayError {
  if (error instanceof HearsayError && KEY_ERRORS.includes(error.code) && !error.maybeApplied) return error
  throw error
}

export async function* inBatches(undos: AsyncIterable<Undo>): AsyncIterableIterator<readonly Undo[]> {
  const batch: Undo[] = []
  let bytes = 0
  for await (const undo of undos) {
    batch.push(undo)
    bytes += (undo.target?.value.length ?? 0) + undo.latest.after.value.length
    if (batch.length < BATCH_KEYS && bytes < BATCH_BYTES) continue
    yield batch.splice(0)
    bytes = 0
  }
  if (batch.length > 0) yield batch
}
