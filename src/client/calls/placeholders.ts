/**
 * An internal option for tools that read bytes, and must neither page in an oversized value nor skip its key. Their
 * `getEntry`, scans and watches return the `PLACEHOLDER` itself, which they recognize by its identity.
 */

import type { CallOptions } from './call-options.ts'

/** A global symbol, because a bundle may contain several copies of this module. */
const WANTS_PLACEHOLDERS = Symbol.for('hearsay.placeholders')

export function withPlaceholders<const O extends object = CallOptions>(options?: O): O {
  return Object.assign({ [WANTS_PLACEHOLDERS]: true }, options)
}

export function wantsPlaceholders(options: object | undefined): boolean {
  return typeof options === 'object' && options !== null && WANTS_PLACEHOLDERS in options
}
