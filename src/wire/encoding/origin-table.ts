/** Reads the table of origins in a message. It precedes the fields that use it. */

import type { OriginId } from '../../core/model/origin.ts'
import { readOrigin } from './checked-fields.ts'
import type { FrameReader } from './frame-reader.ts'
import { ORIGINS_MAX } from './limits.ts'

export { OriginTable } from '../../core/protocol/origin-table.ts'

export function readOrigins(reader: FrameReader): readonly OriginId[] {
  const length = reader.arrayLength(ORIGINS_MAX, 'origins')
  const origins: OriginId[] = []
  for (let i = 0; i < length; i++) origins.push(readOrigin(reader))
  if (length > 1 && new Set(origins).size < length) reader.fail('each origin once')
  return origins
}
