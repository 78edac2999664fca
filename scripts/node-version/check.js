/**
 * Tells the user of an old Node.js in one sentence which versions hearsay needs. The files of this folder run before the
 * build and before all other code, so they are plain JavaScript that Node.js 12 can read. A test compares the versions with
 * `engines` in package.json.
 */

/** Returns `undefined` if hearsay runs there. Bun and Deno name a version of Node.js that says little about them. */
export function refusalOf({ node = '', bun, deno } = {}) {
  const isOld = Number.parseInt(node, 10) < 26
  if (!isOld || bun || deno) return undefined
  return `hearsay needs Node.js 26 or later, but this is Node.js ${node}.`
}

export function exitIfRefused() {
  const refusal = refusalOf(process.versions)
  if (refusal === undefined) return
  process.stderr.write(`${refusal}\n`)
  process.exit(1)
}
