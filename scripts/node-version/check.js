/**
 * Ends an old Node.js with one sentence, before the command, the build or the tests fail on it obscurely. Bun and Deno
 * report a version of Node.js that says little about them. The files of this folder are JavaScript that Node.js 12 can read.
 */

const { node, bun, deno } = process.versions
if (Number.parseInt(node, 10) < 26 && !bun && !deno) {
  process.stderr.write(`hearsay needs Node.js 26 or later, but this is Node.js ${node}.\n`)
  process.exit(1)
}
