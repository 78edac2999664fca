/** The limits of tokens. They are apart from `token.ts`, because clients in browsers need them without `node:crypto`. */

import { utf8Length } from '../core/model/key.ts'

/** The maximum lifetime of a token. */
export const TOKEN_SECONDS_MAX: number = 400 * 86_400
/** How far the clock of a token's issuer may be ahead. */
export const AHEAD_SECONDS_MAX = 60
const NAME_LETTERS_MAX = 256

export function isTokenName(name: unknown): name is string {
  return typeof name === 'string' && name.length >= 1 && name.length <= NAME_LETTERS_MAX && utf8Length(name) >= 0
}
