/**
 * How much dead space a table tolerates before it compacts its chunks. Less dead space makes overwrites slower, since
 * each one then moves more records, so the share falls only as memory gets short.
 */

/**
 * Returns a share of the chunks. `fullness`: the memory of the entries and transfers of the node, divided by its limit.
 * `isCrowded`: the process has little room left in its container.
 */
export function deadShareMaxAt(fullness: number, isCrowded = false): number {
  if (fullness > 9 / 8) return 1 / 32
  if (fullness > 2 / 3) return isCrowded ? 1 / 16 : 1 / 8
  return isCrowded ? 1 / 8 : 1 / 3
}
