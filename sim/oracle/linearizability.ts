/**
 * Checks calls on registers for strict serializability, which is linearizability if each call uses one register. It
 * searches for a sequential order that is consistent with their results and their real-time order (Wing and Gong, 1993,
 * with Lowe's memoization of visited states).
 */

/** Represents a missing key. */
export const NO_VALUE = ''

/** What a call has observed of one key, and has done to it. */
export interface RegisterCall {
  readonly key: string
  readonly words: string
  /** `begin` and `end` are event numbers. A call without an end may take effect at any later time, or never. */
  readonly begin: number
  readonly end: number | undefined
  /** Whether the call's result is possible if the register had this value. */
  fits(value: string): boolean
  /** The value that the call writes; `undefined` if it changes nothing. */
  readonly writes: string | undefined
  /** The calls with the same number take effect in one step. They have different keys, and the same times. */
  readonly batch?: number | undefined
}

/** `undecided`: the search has given up. */
export type Verdict = 'ordered' | 'unordered' | 'undecided'

/** A batch, or a single call. */
interface Step {
  readonly number: number
  readonly begin: number
  readonly end: number
  readonly calls: readonly RegisterCall[]
}

/** The steps that are not ordered yet: `open`, and all from the number `next` on. */
interface Position {
  readonly open: readonly Step[]
  readonly next: number
}

/** Gives up after visiting `detoursMax` states more than the history has steps. */
export function searchOrder(history: readonly RegisterCall[], detoursMax: number): Verdict {
  const steps = stepsOf(history)
  const registers = new Registers()
  const visited = new VisitedStates()
  // A history may have more steps than the call stack has room for.
  const path: Iterator<Position>[] = [[{ open: [], next: 0 }].values()]
  for (let choices = path.at(-1); choices !== undefined; choices = path.at(-1)) {
    const choice = choices.next()
    if (choice.done === true) {
      path.pop()
      continue
    }
    const { open, next } = withBegunSteps(choice.value, steps)
    const firstEnd = firstEndOf(open)
    const first = open.find(({ end }) => end === firstEnd)
    if (first === undefined || first.end === Number.POSITIVE_INFINITY) return 'ordered'
    if (!visited.add({ open, next }, registers)) continue
    if (visited.size > steps.length + detoursMax) return 'undecided'
    path.push(successorsOf({ open, next }, first, registers))
  }
  return 'unordered'
}

/** In the order of their beginnings. */
function stepsOf(history: readonly RegisterCall[]): readonly Step[] {
  const sorted = history.toSorted((one, other) => one.begin - other.begin)
  return [...Map.groupBy(sorted, (call) => call.batch ?? call).values()].map((calls, number) => {
    const [{ begin, end = Number.POSITIVE_INFINITY }] = calls as [RegisterCall]
    return { number, begin, end, calls }
  })
}

/** Opens the steps that began before any unordered step had ended. Only they can be next. */
function withBegunSteps(position: Position, steps: readonly Step[]): Position {
  const open = [...position.open]
  let { next } = position
  for (let step = steps[next]; step !== undefined && step.begin < firstEndOf(open); step = steps[++next])
    open.push(step)
  return { open, next }
}

function firstEndOf(steps: readonly Step[]): number {
  return steps.reduce((least, { end }) => Math.min(least, end), Number.POSITIVE_INFINITY)
}

/** While the caller has a position, the registers have its values. `first`: the open step that ended first. */
function* successorsOf({ open, next }: Position, first: Step, registers: Registers): Generator<Position, void> {
  const possible = connectedTo(first, open).filter((step) => registers.fit(step))
  // Completed steps are tried first, since most of the others had no effect. They usually took effect just before their ends.
  const completed = possible.filter(({ end }) => Number.isFinite(end)).sort((one, other) => one.end - other.end)
  // A read that matches the current values can always be ordered first, so no alternative needs to be searched.
  const read = completed.find(({ calls }) => calls.every(({ writes }) => writes === undefined))
  const doubtful = possible.filter((step) => !Number.isFinite(step.end) && registers.areChangedBy(step))
  for (const step of read === undefined ? [...completed, ...doubtful] : [read]) {
    const undo = registers.apply(step)
    yield { open: open.filter((other) => other !== step), next }
    undo()
  }
}

/** The steps that share a key with `first`, directly or through each other. All others can as well follow it. */
function connectedTo(first: Step, open: readonly Step[]): readonly Step[] {
  const connected = new Set([first])
  const keys = new Set(first.calls.map(({ key }) => key))
  for (const key of keys) {
    for (const step of open) {
      if (connected.has(step) || !step.calls.some((call) => call.key === key)) continue
      connected.add(step)
      for (const call of step.calls) keys.add(call.key)
    }
  }
  return open.filter((step) => connected.has(step))
}

class VisitedStates {
  size = 0
  /** By the rest of their state: the sets of optional steps that were still open. */
  readonly #optionalSteps = new Map<string, ReadonlySet<Step>[]>()

  /**
   * Returns false if the search has been here with at least these optional steps left. Otherwise it would try every
   * subset of the expiries and of the calls with an unknown outcome.
   */
  add({ open, next }: Position, registers: Registers): boolean {
    const completed = open.filter(({ end }) => Number.isFinite(end)).map(({ number }) => number)
    const optional = new Set(open.filter(({ end }) => !Number.isFinite(end)))
    const known = this.#optionalSteps.getOrInsert(`${next} ${completed} ${registers.id}`, [])
    if (known.some((steps) => optional.isSubsetOf(steps))) return false
    known.push(optional)
    this.size++
    return true
  }
}

class Registers {
  readonly #values = new Map<string, string>()
  /** Each pair of a key and a value has a bit, which is set while the key has that value. */
  readonly #bits = new Map<string, bigint>()
  #held = 0n

  /** Identifies the values of all keys. */
  get id(): string {
    return this.#held.toString(32)
  }

  fit({ calls }: Step): boolean {
    return calls.every((call) => call.fits(this.#valueOf(call.key)))
  }

  areChangedBy({ calls }: Step): boolean {
    return calls.some(({ key, writes }) => writes !== undefined && writes !== this.#valueOf(key))
  }

  /** Returns a function that restores the former values. */
  apply({ calls }: Step): () => void {
    const former = calls.map(({ key }) => [key, this.#valueOf(key)] as const)
    for (const { key, writes } of calls) if (writes !== undefined) this.#set(key, writes)
    return () => {
      for (const [key, value] of former) this.#set(key, value)
    }
  }

  #valueOf(key: string): string {
    return this.#values.get(key) ?? NO_VALUE
  }

  #set(key: string, value: string): void {
    this.#held ^= this.#bitOf(key, this.#valueOf(key)) ^ this.#bitOf(key, value)
    this.#values.set(key, value)
  }

  #bitOf(key: string, value: string): bigint {
    if (value === NO_VALUE) return 0n
    return this.#bits.getOrInsertComputed(`${key.length} ${key}${value}`, () => 1n << BigInt(this.#bits.size))
  }
}
