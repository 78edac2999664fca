/** The machine's monotonic clock. All processes share it, so their times can be compared. */

export function machineMs(): number {
  const [seconds, nanoseconds] = process.hrtime()
  return seconds * 1_000 + nanoseconds / 1_000_000
}
