/** Formats an amount of memory or disk space for display. */

const UNITS = ['KiB', 'MiB', 'GiB', 'TiB', 'PiB']

/** `512 bytes`, `1.5 KiB`, `256 MiB` */
export function size(bytes: number): string {
  if (Math.round(bytes) === 1) return '1 byte'
  if (bytes < 1_024) return `${Math.round(bytes).toLocaleString('en-US')} bytes`
  const power = Math.min(Math.floor(Math.log2(bytes) / 10), UNITS.length)
  const amount = bytes / 1_024 ** power
  return `${Number(amount.toFixed(amount < 100 ? 1 : 0))} ${UNITS[power - 1]}`
}
