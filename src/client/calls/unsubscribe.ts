/** The result of adding a listener. */

/// <reference lib="esnext.disposable" preserve="true" />

/** Removes a listener when it is called, or when its `using` block ends. */
export type Unsubscribe = (() => void) & Disposable

export function toUnsubscribe(remove: () => void): Unsubscribe {
  return Object.assign(remove, { [Symbol.dispose]: remove })
}
