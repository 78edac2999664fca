/**
 * The model of one key: a list of what has happened to it. Its value is the replay of that list, in whole cents, without
 * the changes that reverts have undone. It knows nothing about revisions, and shares no code with `src/undo`.
 */

export type Value = number | string | boolean | null
export type Expiry = 'never' | 'hour' | 'day'

export interface State {
  /** `undefined` if the key is absent. */
  readonly value: Value | undefined
  /** `undefined` if it is not specified. */
  readonly expiry: Expiry | undefined
}

interface Recorded {
  readonly by: string
  /** The number of the step in which it has happened. */
  readonly step: number
}

export type KeyEvent =
  /** A put or a delete. `hadShortTtl`: a touch has removed the ttl of the put just in time. */
  | (Recorded & {
      readonly kind: 'write'
      readonly state: State
      readonly hadShortTtl?: boolean
      readonly isBatch?: boolean
    })
  /** It has undone the events from the index `from` on, except increments. */
  | (Recorded & { readonly kind: 'revert'; readonly from: number })
  | { readonly kind: 'add'; readonly by: number }
  | { readonly kind: 'touch'; readonly expiry: Expiry }
  /** A touch has let the key expire, which no revert undoes. */
  | { readonly kind: 'lapse' }

/** The flags of a command, with steps instead of times. */
export interface Choice {
  /** `undefined` stands for a duration, which selects all steps but no reverts. */
  readonly since: number | undefined
  /** The last selected step. */
  readonly until: number | undefined
  readonly by: string | undefined
}

export const NOTHING: State = { value: undefined, expiry: 'never' }

export class KeyModel {
  readonly events: KeyEvent[] = []

  /** What the key holds, or `undefined` if increments would have to be added to something that is not a number. */
  get state(): State | undefined {
    return replay(this.events)
  }

  /** Whether a delete is certain to get a revision. That of a counter which is already deleted may write nothing. */
  get recordsDelete(): boolean {
    const wasCounter = this.events.some((event) => event.kind === 'add' || (event.kind === 'write' && event.isBatch))
    return !wasCounter || this.state?.value !== undefined
  }

  /** Whether the history can tell an expiry now from the effect of the latest recorded change. */
  get showsLapse(): boolean {
    const at = this.events.findLastIndex(({ kind }) => kind === 'write' || kind === 'revert')
    const latest = this.events[at]
    if (latest?.kind === 'write' && latest.hadShortTtl === true) return false
    return replay(this.events.slice(0, at + 1))?.value !== undefined
  }

  /** The index of the oldest event that this choice undoes, or `undefined` if it undoes nothing. */
  reachOf(choice: Choice): number | undefined {
    let reach: number | undefined
    for (let at = this.events.length - 1; at >= 0; at--) {
      const event = this.events[at]
      if (event === undefined || event.kind === 'add' || event.kind === 'touch') continue
      if (event.kind === 'lapse') break
      if (isChosen(choice, event)) reach = at
      else if (event.kind === 'revert') at = event.from
      else break
    }
    return reach
  }

  /** What the key would hold after a revert of the events from this index on. */
  stateWithout(from: number): State | undefined {
    return replay([...this.events, { kind: 'revert', from, by: '', step: 0 }])
  }
}

function isChosen({ since, until, by }: Choice, event: KeyEvent & Recorded): boolean {
  if (since === undefined && event.kind === 'revert') return false
  return event.step >= (since ?? 0) && event.step <= (until ?? event.step) && event.by === (by ?? event.by)
}

function replay(events: readonly KeyEvent[]): State | undefined {
  let state = NOTHING
  /** The cents that were added to a value that is not a number. */
  let strayCents = 0
  for (const event of withoutUndone(events)) {
    if (event.kind === 'touch') state = { ...state, expiry: event.expiry }
    else if (event.kind !== 'add') {
      state = event.kind === 'write' ? event.state : NOTHING
      strayCents = 0
    } else if (state.value === undefined) state = { value: event.by, expiry: undefined }
    else if (typeof state.value !== 'number') strayCents += centsOf(event.by)
    else state = { ...state, value: (centsOf(state.value) + centsOf(event.by)) / 100 }
  }
  return strayCents === 0 ? state : undefined
}

function withoutUndone(events: readonly KeyEvent[]): readonly KeyEvent[] {
  const kept: KeyEvent[] = []
  let undoneFrom = events.length
  for (const [at, event] of [...events.entries()].reverse()) {
    const isUndone = at >= undoneFrom && event.kind !== 'add'
    if (isUndone) continue
    if (event.kind === 'revert') undoneFrom = event.from
    else kept.push(event)
  }
  return kept.reverse()
}

function centsOf(amount: number): number {
  return Math.round(100 * amount)
}
