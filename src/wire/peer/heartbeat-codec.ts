/** Encodes and decodes the heartbeat that precedes every message between nodes. Hand-written for speed. */

import { HLC_MAX } from '../../core/model/hybrid-clock.ts'
import type { Heartbeat } from '../../core/protocol/message.ts'
import { readHash, readLabel, readOrigin, readTime } from '../encoding/checked-fields.ts'
import type { FrameReader } from '../encoding/frame-reader.ts'
import type { Packable } from '../encoding/frame-writer.ts'
import { INCARNATION_MAX, UNIX_MS_MAX } from '../encoding/limits.ts'

/** The fields have the same order as in `readHeartbeat`. */
export function packHeartbeat(heartbeat: Heartbeat): Packable {
  return [
    heartbeat.origin,
    heartbeat.sequence,
    heartbeat.address,
    heartbeat.lastWrite,
    heartbeat.closedTime,
    heartbeat.localStableTime,
    heartbeat.viewHash,
    heartbeat.wallMs,
    heartbeat.forgottenHash,
    heartbeat.joining,
    heartbeat.incarnation,
    heartbeat.zone,
  ]
}

export function readHeartbeat(reader: FrameReader): Heartbeat {
  reader.array(12, 'heartbeat')
  const heartbeat: Heartbeat = {
    origin: readOrigin(reader),
    sequence: reader.integer(0, Number.MAX_SAFE_INTEGER, 'sequence'),
    address: readLabel(reader, 'address'),
    lastWrite: readTime(reader, 'lastWrite'),
    closedTime: readTime(reader, 'closedTime'),
    localStableTime: reader.integer(-1, HLC_MAX, 'localStableTime'),
    viewHash: readHash(reader, 'viewHash'),
    wallMs: reader.integer(0, UNIX_MS_MAX, 'wallMs'),
    forgottenHash: readHash(reader, 'forgottenHash'),
    joining: reader.boolean('joining'),
    incarnation: reader.integer(0, INCARNATION_MAX, 'incarnation'),
    zone: readLabel(reader, 'zone'),
  }
  if (heartbeat.lastWrite > heartbeat.closedTime) reader.fail('lastWrite ≤ closedTime')
  if (heartbeat.joining && heartbeat.localStableTime !== -1) reader.fail('localStableTime −1 of a joining member')
  return heartbeat
}
