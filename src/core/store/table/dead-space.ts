/**
 * How much dead space a table tolerates before it compacts its chunks. Less dead space makes overwrites slower, since
 * each one then moves more records, so the share falls only as memory gets short.
 */

/** `fullness`: the memory of the entries and transfers of the node, divided by its limit. Returns a share of the chunks. */
export function deadShareMaxAt(fullness: number): number {
  if (fullness > 9 / 8) return 1 / 32
  return fullness > 2 / 3 ? 1 / 8 : 1 / 3
}
