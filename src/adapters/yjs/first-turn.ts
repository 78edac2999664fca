/**
 * Distinguishes the two kinds of programs that destroy a provider synchronously after creating it. A service stores a
 * document with `await new HearsayProvider(store, doc).destroy()`. React's StrictMode runs an effect twice, and
 * therefore creates the next provider immediately.
 */

import { inMicrotask } from '../../client/universal-timers.ts'

/** The providers that the running synchronous code has created. */
const latestByPrefix = new Map<string, FirstTurn>()

export class FirstTurn {
  /** This is final one microtask after the constructor. */
  outcome: 'undecided' | 'kept' | 'destroyed' | 'remounted' = 'undecided'

  constructor(prefix: string) {
    const previous = latestByPrefix.get(prefix)
    if (previous?.outcome === 'destroyed') previous.outcome = 'remounted'
    latestByPrefix.set(prefix, this)
    inMicrotask(() => {
      latestByPrefix.delete(prefix)
      if (this.outcome === 'undecided') this.outcome = 'kept'
    })
  }

  noteDestroyed(): void {
    if (this.outcome === 'undecided') this.outcome = 'destroyed'
  }
}
