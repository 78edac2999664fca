/**
 * The words that spreadsheets write for TRUE and FALSE in other languages. They may also be ordinary text, such as SAND,
 * so they are booleans only in a column that has both words of one language.
 */

export type BooleanWords = readonly [yes: string, no: string]

const TRANSLATIONS: readonly BooleanWords[] = [
  ['WAHR', 'FALSCH'],
  ['VRAI', 'FAUX'],
  ['VERDADERO', 'FALSO'],
  ['VERDADEIRO', 'FALSO'],
  ['VERO', 'FALSO'],
  ['WAAR', 'ONWAAR'],
  ['SANT', 'FALSKT'],
  ['SAND', 'FALSK'],
  ['SANN', 'USANN'],
  ['TOSI', 'EPÄTOSI'],
  ['PRAWDA', 'FAŁSZ'],
  ['PRAVDA', 'NEPRAVDA'],
  ['IGAZ', 'HAMIS'],
  ['DOĞRU', 'YANLIŞ'],
  ['ИСТИНА', 'ЛОЖЬ'],
]
const TRANSLATED_WORDS: ReadonlySet<string> = new Set(TRANSLATIONS.flat())

export function isTranslatedBoolean(text: string): boolean {
  return TRANSLATED_WORDS.has(text)
}

/** Returns the words of a language, if `seen` contains both. */
export function translationOf(seen: ReadonlySet<string>): BooleanWords | undefined {
  return TRANSLATIONS.find((words) => words.every((word) => seen.has(word)))
}
