/**
 * A mutant is a planted bug: a text replacement in one file of the shipped code, and the checker that must detect it.
 * If a second safeguard would mask the bug, further replacements disable it. The patches apply to the compiled
 * JavaScript, so the sources need no hooks for them.
 */

import type { Noticed } from '../../history/checks.ts'

/** One replacement in one file. */
export interface Patch {
  /** The source file, such as `src/core/replica.ts`. */
  readonly file: string
  /** Must occur exactly once in the compiled file, which has no type annotations and is indented by four spaces. */
  readonly find: string
  readonly replace: string
}

export interface Mutant extends Patch {
  /** Also the name of its stored plan in `../plans`. */
  readonly id: string
  /** The checker that must find it, such as `I7`. */
  readonly checker: string
  /** The counted part of that checker that may find it. The findings of its other counted parts are ignored. */
  readonly countedBy?: Noticed
  /** Describes the bug in one sentence. */
  readonly text: string
  /** The name of the rule that it breaks, if the README of its folder names rules. */
  readonly rule?: string
  /** Further replacements without which the bug has no effect. */
  readonly also?: readonly Patch[]
  /** The scenario that exposes the bug. If omitted, default runs do. */
  readonly scenario?: string
}
