/**
 * Compares the log with other logs: durable puts and start time. Each part and its peer take turns in one folder, which
 * no other part uses.
 */

import { Scope } from '../../support/scope.ts'
import type { Bench, Row } from '../rounds.ts'
import { durablePuts } from './durable-puts.ts'
import { starts } from './starts.ts'

const PARTS = { puts: durablePuts, start: starts }

export const LOG_PARTS: readonly string[] = Object.keys(PARTS)

export const log: Bench = {
  name: 'log',
  about: 'durable puts, and the start of a full store; peers: bare writev + fdatasync, and Redis',
  async run(options) {
    const rows: Row[] = []
    for (const [name, part] of Object.entries(PARTS)) {
      if (!options.parts.split(',').includes(name)) continue
      await using scope = new Scope()
      rows.push(...(await part(options, scope.folder('bench', options.dir))))
    }
    return rows
  },
}
