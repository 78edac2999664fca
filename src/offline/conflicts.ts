/** The application hears of each conflict and of each fault here, or else the console does. It may merge two values. */

import { inCallerContext } from '../client/calls/caller-context.ts'
import type { KeyPrefix } from '../client/calls/key-prefix.ts'
import type { Codec } from '../client/codecs/codec.ts'
import { type ErrorCode, HearsayError } from '../core/errors.ts'
import { compareBytes } from '../core/model/entry.ts'
import type { Conflict, OfflineOptions } from './offline-options.ts'
import { conflictOf, type NoteId, type SavedConflict } from './storage/store-lines.ts'

export interface WaitingValue {
  readonly id: string
  readonly key: string
  readonly value: Uint8Array | undefined
}

export class Conflicts {
  /** Conflicts that the application has not dealt with. */
  waiting = 0
  readonly #options: OfflineOptions
  readonly #codec: Codec<unknown>
  readonly #prefix: KeyPrefix
  readonly #done: (id: NoteId | undefined) => void
  /** The notes and changes of which this start has told, unless they are gone → whether `onConflict` has ended well. */
  readonly #told = new Map<NoteId, boolean>()

  /** `done`: the application has dealt with the conflict that was saved under this id, or has failed. */
  constructor(
    options: OfflineOptions,
    codec: Codec<unknown>,
    prefix: KeyPrefix,
    done: (id: NoteId | undefined) => void,
  ) {
    const { merge, onConflict, onError } = options
    // A change can outlive the process that made it, so these run in the context in which the mirror was opened.
    this.#options = {
      ...options,
      merge: merge && inCallerContext(merge.bind(options)),
      onConflict: onConflict && inCallerContext(onConflict),
      onError: onError && inCallerContext(onError),
    }
    this.#codec = { ...codec, encode: inCallerContext(codec.encode), decode: inCallerContext(codec.decode) }
    this.#prefix = prefix
    this.#done = done
  }

  /** Errors of `onError` reach the program. */
  report(error: HearsayError, about = ''): void {
    // biome-ignore lint/suspicious/noConsole: a page has no other place where its developer looks.
    const { name, onError = () => console.error(`hearsay/offline "${name}": ${about}${error.message}`) } = this.#options
    void Promise.resolve().then(() => onError(error))
  }

  /** A conflict that `onConflict` has not dealt with stays saved, and the next start tells of it again. */
  tell(conflict: SavedConflict, id: NoteId, isSaved = true): void {
    if (this.#told.has(id)) return
    this.#told.set(id, false)
    this.waiting++
    const { onConflict } = this.#options
    const told = async (): Promise<void> => {
      const both = this.#toConflict(conflict)
      if (onConflict === undefined && conflict.error !== undefined) throw both.error
      await onConflict?.(both)
      if (isSaved) this.#told.delete(id)
      else this.#told.set(id, true)
    }
    void Promise.resolve()
      .then(told)
      .catch((error) => isSaved && this.report(error, `the conflict at "${conflict.key}" stays saved: `))
      .finally(() => {
        this.waiting--
        this.#done(this.#told.has(id) ? undefined : id)
      })
  }

  /** These values stay on the device, and no node gets them because of this error. */
  tellWaiting(values: readonly WaitingValue[], { code, message }: HearsayError): void {
    for (const { id, key, value } of values)
      this.tell({ ...conflictOf(key, { value }, undefined, 'mine'), error: { code, message } }, id, false)
  }

  hasHeardOf(values: readonly WaitingValue[]): boolean {
    return this.#options.onConflict !== undefined && values.every(({ id }) => this.#told.get(id))
  }

  /** Programs in other languages write the same value with other spaces, or another order of fields. */
  isSame(mine: Uint8Array | undefined, theirs: Uint8Array | undefined): boolean {
    if (mine === undefined || theirs === undefined) return false
    const again = (bytes: Uint8Array): Uint8Array => this.#codec.encode(sorted(this.#codec.decode(bytes)))
    try {
      return compareBytes(mine, theirs) === 0 || compareBytes(again(mine), again(theirs)) === 0
    } catch {
      // The conflict names the value that cannot be decoded.
      return false
    }
  }

  /** The value that the application makes of both; `undefined`: it leaves the decision to the device. */
  merge(conflict: SavedConflict): Uint8Array | undefined {
    try {
      const both = this.#toConflict(conflict)
      // Without one of the values, the result would replace a value that nobody has read.
      const merged = both.error === undefined ? this.#options.merge?.(both) : undefined
      return merged === undefined ? undefined : this.#codec.encode(merged)
    } catch {
      // The application hears of both values by `onConflict`.
      return undefined
    }
  }

  /** If the codec cannot decode a value, that value is missing, and the error says so. */
  #toConflict({ key, mine, theirs, kept, maybeApplied, error }: SavedConflict): Conflict {
    let why = error && new HearsayError(error.code as ErrorCode, error.message)
    const decode = (side: 'mine' | 'theirs', bytes: Uint8Array | undefined): Partial<Conflict> => {
      try {
        return bytes === undefined ? {} : { [side]: this.#codec.decode(bytes) }
      } catch (cause) {
        const { code, message } = cause as HearsayError
        why = new HearsayError(why?.code ?? code, `${why ? `${why.message}; ` : ''}${side}: ${message}`, { cause })
        return {}
      }
    }
    const values = { ...decode('mine', mine), ...decode('theirs', theirs) }
    return { key: this.#prefix.shorten(key), ...values, kept, maybeApplied, ...(why && { error: why }) }
  }
}

function sorted(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(sorted)
  if (value === null || typeof value !== 'object' || Object.getPrototypeOf(value) !== Object.prototype) return value
  return Object.fromEntries(
    Object.entries(value)
      .map(([name, field]) => [name, sorted(field)] as const)
      .sort(([a], [b]) => (a < b ? -1 : 1)),
  )
}
