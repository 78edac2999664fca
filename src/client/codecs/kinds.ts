/** Recognizes the type of a value, also of one from another realm, such as Jest's. */

/** Returns `Map`, `Promise` and so on, `Object` also for instances of a user's class, and a number as text. */
export function kindOf(value: unknown): string {
  return typeof value === 'number' ? String(value) : Object.prototype.toString.call(value).slice(8, -1)
}

/**
 * Whether the value is a `Uint8Array` of any realm. jsdom replaces the global class, so `instanceof` fails there for
 * Node.js buffers and for the output of `TextEncoder`.
 */
export function isBytes(value: unknown): value is Uint8Array {
  return value instanceof Uint8Array || kindOf(value) === 'Uint8Array'
}
