/** A worker thread for the tests of the pool. It answers with its id, unless the order names a way to fail. */

import { parentPort, threadId } from 'node:worker_threads'

parentPort.on('message', (order) => {
  if (order === 'throw') throw new Error('as ordered')
  if (order === 'exit') process.exit(3)
  if (order !== 'hang') parentPort.postMessage(threadId)
})
