/** The names of a setting outside of a program: `dataDir` is the flag `data-dir` and the variable `HEARSAY_DATA_DIR`. */

export function flagName(name: string): string {
  return name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)
}

export function envName(name: string): string {
  return `HEARSAY_${flagName(name).replaceAll('-', '_').toUpperCase()}`
}
