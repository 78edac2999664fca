/**
 * Delta debugging over a list: removes ever smaller sections while the remaining list still fails. Unless the budget
 * ends first, the result is 1-minimal: without any single item it passes. The order of items stays, and the empty list
 * is tested at most once. The caller defines the items and the test.
 * Zeller and Hildebrandt, "Simplifying and Isolating Failure-Inducing Input", IEEE TSE 28 (2), 2002: ddmin, with two
 * common savings. It tests only complements: parts alone rarely fail once there are more than two, and with two parts
 * they are the complements. After a removal it continues at the same position instead of starting a new round.
 */

/** The number of runs that remain. The predicate decrements it. */
export interface Budget {
  readonly left: number
}

/**
 * @param items a list that fails
 * @param fails whether a sublist also fails; must depend only on its argument
 * @returns a sublist that fails; unless the budget ended first, it needs all its items
 */
export function ddmin<T>(items: readonly T[], fails: (subset: readonly T[]) => boolean, budget: Budget): readonly T[] {
  if (items.length === 0 || budget.left <= 0) return items
  if (fails([])) return []
  return ddminNonEmpty(items, fails, budget)
}

/**
 * Like `ddmin`, for lists that must not be empty: the empty list is never tested, and the result has at least one item.
 */
export function ddminNonEmpty<T>(
  items: readonly T[],
  fails: (subset: readonly T[]) => boolean,
  budget: Budget,
): readonly T[] {
  let now = items
  let stretch = Math.ceil(now.length / 2)
  while (now.length > 1) {
    const after = withoutStretches(now, stretch, fails, budget)
    if (budget.left <= 0) return after
    // A removal may make items that were already tested unnecessary, so repeat until nothing changes.
    if (stretch === 1 && after.length === now.length) return now
    now = after
    stretch = Math.max(1, Math.ceil(Math.min(stretch, now.length) / 2))
  }
  return now
}

/**
 * One round from the end of the list: late steps are more often irrelevant, and their removal does not affect earlier
 * ones.
 */
function withoutStretches<T>(
  items: readonly T[],
  stretch: number,
  fails: (subset: readonly T[]) => boolean,
  budget: Budget,
): readonly T[] {
  let now = items
  for (let end = now.length; end > 0 && budget.left > 0; end -= stretch) {
    const candidate = [...now.slice(0, Math.max(0, end - stretch)), ...now.slice(end)]
    if (candidate.length > 0 && fails(candidate)) now = candidate
  }
  return now
}
