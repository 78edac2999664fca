/** Parses text that may not be JSON. Also has a fast path for arrays of natural numbers, the form of most shards. */

/** Returns `undefined` if the text is not valid JSON. */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}

const [OPEN, COMMA, CLOSE, ZERO] = [0x5b, 0x2c, 0x5d, 0x30]
/** Smaller numbers can use fast 32-bit arithmetic. */
const BILLION = 1_000_000_000
const digits = new Uint8Array(64)

export function isNatural(number: number): boolean {
  return Number.isSafeInteger(number) && number >= 0
}

/** The bytes of a JSON array of one to three natural numbers. */
export function writeNaturals(numbers: readonly number[]): Uint8Array {
  let at = digits.length
  for (let index = numbers.length - 1; index >= 0; index--) {
    digits[--at] = index === numbers.length - 1 ? CLOSE : COMMA
    const number = numbers[index] ?? 0
    const low = number % BILLION
    at = prependDigits(low, at, number > low ? 9 : 1)
    at = prependDigits((number - low) / BILLION, at, 0)
  }
  digits[--at] = OPEN
  return digits.slice(at)
}

function prependDigits(number: number, end: number, least: number): number {
  let at = end
  for (let rest = number | 0; rest > 0 || end - at < least; rest = (rest / 10) | 0) digits[--at] = ZERO + (rest % 10)
  return at
}

/** Parses a JSON array of natural numbers of any length. Returns `undefined` for any other input. */
export function readNaturals(bytes: Uint8Array): number[] | undefined {
  const last = bytes.length - 1
  if (bytes[0] !== OPEN || bytes[last] !== CLOSE) return undefined
  const numbers: number[] = []
  for (let at = 1, from = 1, number = 0; at <= last; at++) {
    const digit = (bytes[at] ?? 0) - ZERO
    if (digit >= 0 && digit <= 9) number = 10 * number + digit
    else if ((bytes[at] !== COMMA && at < last) || at === from || number > Number.MAX_SAFE_INTEGER) return undefined
    else {
      numbers.push(number)
      number = 0
      from = at + 1
    }
  }
  return numbers
}
