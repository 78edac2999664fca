/**
 * Bounds the writes of the commands that depend on the members they find: pops, removals of ranges, and commands that
 * store their result. `transaction-size.ts` passes it each command of a transaction in turn.
 */

import { type CollectionType, toElement, typeOf } from '../core/model/hidden-key.ts'
import type { Change } from '../core/model/write-request.ts'
import type { SizeEstimate } from '../core/values/size-estimate.ts'
import type { HostReads } from '../host/host-api.ts'
import { at, countAt, integerAt, LONGEST_NUMBER } from './arguments.ts'
import { type RangeUnit, rangeOf, readRangeOptions } from './commands/sorted-ranges.ts'
import { PossibleMembers } from './possible-members.ts'
import type { Args } from './request-parser.ts'
import { RespError } from './resp-error.ts'
import type { PlannedWrite } from './transaction-plan.ts'
import { elementWeight } from './write-parts.ts'

export const READS_MEMBERS: RegExp = /^(spop|zm?pop|zremrange|.*store$)/
const NO_BYTES = new Uint8Array(0)

export class MemberForecast {
  /** The total weight of the elements that these commands may change. */
  weight = 0
  readonly #reads: Pick<HostReads, 'collection'>
  readonly #size: SizeEstimate
  readonly #members = new Map<string, PossibleMembers>()

  constructor(reads: Pick<HostReads, 'collection'>, size: SizeEstimate) {
    this.#reads = reads
    this.#size = size
  }

  /** Follows a change of any other command. */
  note(change: Change, isCertain: boolean): void {
    const { kind, key } = change
    if (kind === 'touch') return
    if (kind === 'removeElement') this.#at(key).noteRemovals(1)
    else if (!('element' in change)) this.#clear(key, isCertain)
    else if (typeOf(change.element) !== 'map') this.#at(key).add(change.element.slice(1))
  }

  noteCopy(source: string, key: string): void {
    const names = Array.from(this.#at(source).all())
    for (const name of names) this.#at(key).add(name)
  }

  /** Adds a command that matches `READS_MEMBERS`. */
  add(write: PlannedWrite): void {
    try {
      for (const key of write.keys) this.#add(write, key)
    } catch (error) {
      // The command will fail for the same invalid argument, and write nothing.
      if (!(error instanceof RespError)) throw error
    }
  }

  #add(write: PlannedWrite, key: string): void {
    const { name, args } = write
    if (name === 'zrangestore') this.#store(key, 'ranking', this.#inRange(write))
    else if (name.endsWith('store')) this.#store(key, name.startsWith('z') ? 'ranking' : 'set', this.#combined(write))
    else if (name === 'zremrangebyscore') this.#removeRange(key, 'score', args)
    else if (name === 'zremrangebylex') this.#removeRange(key, 'name', args)
    else if (name === 'zremrangebyrank') this.#removeAny(key, ranksMax(args, this.#at(key).removable))
    else this.#removeAny(key, countAt(args, name === 'zmpop' ? integerAt(args, 1) + 4 : 2))
  }

  #removeAny(key: string, countMax: number): void {
    const count = this.#at(key).takeAny(countMax)
    this.weight += count
    this.#size.addRemovals(key, count)
  }

  #removeRange(key: string, unit: RangeUnit, args: Args): void {
    const members = this.#at(key)
    const { start, size } = rangeOf(rankingOf(members), unit, [at(args, 2), at(args, 3)])
    const names = this.#weighed(key, members.takeRange({ unit, start, end: start + size }))
    const removals = names.map((name): Change => ({ kind: 'removeElement', key, element: toElement('ranking', name) }))
    this.#size.addWrite(removals, false)
    // A member that an earlier range was charged for may be removed only now.
    this.#size.addRemovals(key, 0)
  }

  #store(key: string, type: CollectionType, candidates: Iterable<string>): void {
    const value = type === 'set' ? NO_BYTES : LONGEST_NUMBER
    const stored: string[] = []
    const puts = this.#weighed(key, candidates).map((name): Change => {
      stored.push(name)
      return { kind: 'putElement', key, element: toElement(type, name), value }
    })
    this.#size.addWrite([{ kind: 'delete', key }], false)
    this.#size.addWrite(puts, false)
    this.#clear(key, false)
    for (const name of stored) this.#at(key).add(name)
  }

  *#weighed(key: string, names: Iterable<string>): Generator<string> {
    for (const name of names) {
      this.weight += elementWeight(key, name)
      yield name
    }
  }

  *#combined(write: PlannedWrite): Iterable<string> {
    const { name, args } = write
    const inputs = name.startsWith('z') ? args.slice(3, 3 + Math.max(0, integerAt(args, 2))) : args.slice(2)
    const sets = inputs.map((arg) => this.#input(write, arg))
    const [first, ...others] = sets
    if (first === undefined) return
    if (name.includes('diff')) {
      for (const member of first.all()) if (!others.some((set) => set.surelyHas(member))) yield member
    } else if (name.includes('inter')) {
      const smallest = sets.reduce((a, b) => (b.size < a.size ? b : a))
      for (const member of smallest.all()) if (sets.every((set) => set.mayHave(member))) yield member
    } else {
      const seen = new Set<string>()
      for (const member of sets.values().flatMap((set) => set.all())) {
        if (!seen.has(member)) yield member
        seen.add(member)
      }
    }
  }

  /** Earlier commands may have shifted the ranks of the stored members, and moved any other one into the range. */
  *#inRange(write: PlannedWrite): Iterable<string> {
    const { args } = write
    const members = this.#input(write, at(args, 2))
    const { unit, isReversed, offset, count } = readRangeOptions(args, 5)
    const ranking = rankingOf(members)
    const range = rangeOf(ranking, unit, [at(args, 3), at(args, 4)], isReversed)
    const { changes } = members
    const margin = unit === 'rank' ? changes : 0
    const from = range.start + Math.max(-margin, offset - changes)
    const to =
      range.start + Math.min(range.size + margin, count < 0 ? Number.POSITIVE_INFINITY : offset + count + changes)
    const all = ranking?.size ?? 0
    yield* members.storedAt(isReversed ? { unit, start: all - to, end: all - from } : { unit, start: from, end: to })
    yield* members.added
  }

  #clear(key: string, isCertain: boolean): void {
    if (isCertain) this.#members.set(key, new PossibleMembers(undefined))
    else this.#at(key).noteRemovals(this.#at(key).size)
  }

  #input({ source }: PlannedWrite, arg: Buffer): PossibleMembers {
    const key = source.find(arg)
    return key === undefined ? new PossibleMembers(undefined) : this.#at(key)
  }

  #at(key: string): PossibleMembers {
    return this.#members.getOrInsertComputed(key, () => {
      const stored = this.#reads.collection(key)
      return new PossibleMembers(stored?.type === 'map' ? undefined : stored)
    })
  }
}

function rankingOf({ stored }: PossibleMembers): PossibleMembers['stored'] {
  return stored?.type === 'ranking' ? stored : undefined
}

/** The most members that the ranks of `ZREMRANGEBYRANK` can include, in a sorted set of at most this size. */
function ranksMax(args: Args, size: number): number {
  const start = integerAt(args, 2)
  const stop = integerAt(args, 3)
  if (start >= 0 && stop < 0) return size + stop - start + 1
  return start < 0 && stop >= 0 ? Math.min(-start, stop + 1) : stop - start + 1
}
