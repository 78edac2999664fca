/**
 * Searches for the smallest round number that can replace a number in a plan. Round numbers are easier to read, and
 * there are few of them to try.
 */

/** Returns 1, 2, 5, 10, 20, 50, … below `limit`. */
export function coarseNumbersBelow(limit: number): readonly number[] {
  return scaled([1, 2, 5], limit)
}

/**
 * Returns the integers below `limit` with at most two significant digits: 1, 2, … 99, 100, 110, … 990, 1000, 1100, …
 */
export function fineNumbersBelow(limit: number): readonly number[] {
  const tens = Array.from({ length: 90 }, (_, i) => 10 + i)
  return [...[1, 2, 3, 4, 5, 6, 7, 8, 9].filter((n) => n < limit), ...scaled(tens, limit)]
}

/**
 * Returns the smallest of the ascending `numbers` for which `willDo` is true, or undefined. The binary search may miss
 * it if a smaller number works and a greater one does not.
 */
export function smallest(numbers: readonly number[], willDo: (n: number) => boolean): number | undefined {
  const [first] = numbers
  if (first === undefined || willDo(first)) return first
  let failed = 0
  let found = numbers.length
  while (found - failed > 1) {
    const middle = (failed + found) >> 1
    if (willDo(numbers[middle] ?? first)) found = middle
    else failed = middle
  }
  return numbers[found]
}

function scaled(digits: readonly number[], limit: number): readonly number[] {
  const numbers: number[] = []
  for (let scale = 1; scale < limit; scale *= 10) numbers.push(...digits.map((digit) => digit * scale))
  return numbers.filter((n) => n < limit)
}
