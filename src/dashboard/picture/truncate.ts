/** Shortens labels until they fit. */

export type Measure = (text: string) => number

/** Cuts the middle and favours the end, since node names often share a prefix. `measure` returns a text's width, px. */
export function truncate(text: string, widthMax: number, measure: Measure): string {
  if (measure(text) <= widthMax) return text
  const letters = [...text]
  for (let kept = letters.length - 1; kept > 0; kept--) {
    const end = Math.floor((2 * kept) / 3)
    const short = `${letters.slice(0, kept - end).join('')}…${letters.slice(letters.length - end).join('')}`
    if (measure(short) <= widthMax) return short
  }
  return ''
}
