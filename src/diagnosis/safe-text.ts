/** Escapes characters that could mislead a reader or control a terminal. Keys, values and names are untrusted input. */

/**
 * Control characters, line separators, and invisible characters such as those that change the writing direction. The
 * joiners U+200C and U+200D, the tags within flag emoji and the Arabic number signs are exempt, because ordinary text
 * needs them.
 */
const UNSAFE = /(?!\u200c|\u200d|[\u0600-\u0605\u06dd\u070f\u08e2\u{e0020}-\u{e007f}])[\p{Cc}\p{Cf}\u2028\u2029]/gu

/** Escapes control characters and invisible characters, except those in `kept`. */
export function escapeUnsafe(text: string, kept = ''): string {
  // A character beyond U+FFFF becomes two escapes, as in JSON.
  const escaped = (unit: string): string => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`
  return text.replace(UNSAFE, (character) => (kept.includes(character) ? character : character.replace(/./gs, escaped)))
}
