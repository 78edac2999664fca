/** Finds the clocks that confirm each other. Correct clocks agree, whereas wrong ones are usually wrong by different amounts. */

/**
 * The largest group of clocks that differ by at most `toleranceMs`, in ascending order. Of equally large groups it is the
 * latest, because a machine that has lost its time is behind.
 */
export function largestAgreement(clocksMs: readonly number[], toleranceMs: number): readonly number[] {
  const group: number[] = []
  let largest: readonly number[] = []
  for (const ms of clocksMs.toSorted((one, other) => one - other)) {
    group.push(ms)
    while (ms - (group[0] ?? ms) > toleranceMs) group.shift()
    if (group.length >= largest.length) largest = [...group]
  }
  return largest
}
