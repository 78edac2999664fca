#!/usr/bin/env node
/** The first file of the bundled command. It loads the command only on a Node.js that can read it. */

import './check.js'

/** The exit code of Node.js for a top-level `await` that never ends. Node.js 12 cannot read such an `await`. */
const EXIT_UNSETTLED = 13

process.exitCode = EXIT_UNSETTLED
void import('../../src/cli/program.ts')
