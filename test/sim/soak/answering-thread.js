/** A worker thread for the pool's tests. It replies with its id, unless the request tells it to throw, exit or hang. */

import { parentPort, threadId } from 'node:worker_threads'

parentPort.on('message', (order) => {
  if (order === 'throw') throw new Error('as ordered')
  if (order === 'exit') process.exit(3)
  if (order !== 'hang') parentPort.postMessage(threadId)
})
