/**
 * A mutant is a planted bug: one replacement in one file of the shipped code, and the checker that must find it. If a
 * second guard hides the bug, the mutant has further replacements. The patches apply to the compiled code, which has no
 * types, and are stored here as text, so that the sources do not know of them.
 */

/** One replacement in one file. */
export interface Patch {
  /** The source file, such as `src/core/replica.ts`. */
  readonly file: string
  /** Must occur exactly once in the compiled file. Without types, and indented by four spaces. */
  readonly find: string
  readonly replace: string
}

export interface Mutant extends Patch {
  /** Also the name of its stored plan in `../plans`. */
  readonly id: string
  /** The checker that must find it, such as `I7`. */
  readonly checker: string
  /** Describes the bug in one sentence. */
  readonly text: string
  /** The name of the rule that it breaks, if the README of its folder names rules. */
  readonly rule?: string
  /** Further replacements without which the bug has no effect. */
  readonly also?: readonly Patch[]
  /** The scenario whose seeds reveal it; by default the usual runs. */
  readonly scenario?: string
}
