/** Converts the plain values that recovery reads in bulk back into a log record, which checkers can inspect. */

import type { LogRecord } from '../../src/core/protocol/log-record.ts'
import type { LoggedValues } from '../../src/core/protocol/logged-values.ts'

export function recordOf(values: LoggedValues): LogRecord {
  const entries = Array.from({ length: values.length }, (_, at) => {
    values.move(at)
    return { ...values.entry, value: new Uint8Array(values.entry.value) }
  })
  const { author, upTo } = values
  return author === undefined ? { kind: 'held', entries } : { kind: 'write', origin: author, upTo, entries }
}
