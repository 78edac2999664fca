/**
 * Ends an old Node.js with one sentence, before the command, the build or the tests fail on it obscurely. Bun and Deno
 * report a version of Node.js that says little about them. The files of this folder are JavaScript that Node.js 12 can read.
 */

const { node, bun, deno } = process.versions
// 26.0 does not report the block size of a file system.
const isOld = Number.parseInt(node, 10) < 26 || node.startsWith('26.0.')
if (isOld && !bun && !deno) {
  process.stderr.write(`hearsay needs Node.js 26.1 or later, but this is Node.js ${node}.\n`)
  process.exit(1)
}
