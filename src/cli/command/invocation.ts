/** A command that is about to run, as the checks of its input see it. */

import type { Env } from '../io/io.ts'
import type { Given } from './flags.ts'
import type { Verb } from './verb.ts'

export interface Invocation {
  readonly verb: Verb
  /** The flags as they were typed. */
  readonly given: Given
  /** The value of each flag, from the command line, the environment or its default. */
  readonly args: Readonly<Record<string, unknown>>
  readonly operands: readonly string[]
  /** The whole environment, including variables that the verb does not read. */
  readonly env: Env
  /** A prompt passes its own flags to its verbs as variables, and has already warned about them. */
  readonly isAtPrompt: boolean
}
