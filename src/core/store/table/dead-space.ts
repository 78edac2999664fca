/**
 * How much dead space a table tolerates before it compacts its chunks. Less dead space makes overwrites slower, since
 * each one then moves more records, so the share falls only as memory gets short.
 */

/**
 * Returns the tolerated share of dead space. `fullness` is the memory of the node's entries and transfers, divided by
 * its limit. `isCrowded` means that the process is close to the memory limit of its container.
 */
export function deadShareMaxAt(fullness: number, isCrowded = false): number {
  if (fullness > 9 / 8) return 1 / 32
  if (fullness > 2 / 3) return isCrowded ? 1 / 16 : 1 / 8
  return isCrowded ? 1 / 8 : 1 / 3
}
