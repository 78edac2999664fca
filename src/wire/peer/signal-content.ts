/**
 * The contents of signals: published messages, and the queries with which the Redis ports of a cluster count the
 * subscribers of a channel. Each is an array whose first field identifies its kind.
 */

import type { VectorEntries } from '../../core/model/version-vector.ts'
import { packVectorWithOrigins, readVectorWithOrigins } from '../encoding/entry-codec.ts'
import {
  type AnyFields,
  BOOLEAN,
  type FieldsOf,
  integer,
  list,
  oneOf,
  packFields,
  readFields,
  text,
} from '../encoding/field.ts'
import { FrameReader } from '../encoding/frame-reader.ts'
import { packFrame } from '../encoding/frame-writer.ts'
import { CHANNEL_BYTES_MAX, VALUE_BYTES_LIMIT } from '../encoding/limits.ts'
import { PeerError } from '../encoding/peer-error.ts'

/** The maximum number of channels in one question. */
export const CHANNELS_MAX = 1_000

/** A published message. The shard channels of Redis Cluster (`isShard`) have a separate namespace. */
export interface Published {
  readonly kind: 'message'
  readonly isShard: boolean
  /** The full name, with the prefix of the port or sub-store. */
  readonly channel: string
  readonly payload: Uint8Array
  /**
   * The latest writes that the publisher's node had. Subscribers receive the message once their own node has them too.
   */
  readonly after: VectorEntries
}

export interface Question {
  readonly kind: 'question'
  /** Echoed in the answer. */
  readonly number: number
  readonly isShard: boolean
  readonly channels: readonly string[]
}

export interface Answer {
  readonly kind: 'answer'
  readonly number: number
  /** The subscribers at that node, in the order of the channels. */
  readonly counts: readonly number[]
}

export type SignalContent = Published | Question | Answer

const NUMBER = integer(0)
const CHANNEL = text(CHANNEL_BYTES_MAX)

const KINDS: { readonly [K in SignalContent['kind']]: FieldsOf<Omit<Extract<SignalContent, { kind: K }>, 'after'>> } = {
  message: {
    isShard: BOOLEAN,
    channel: CHANNEL,
    payload: { pack: (payload) => payload, read: (reader, name) => reader.bytes(VALUE_BYTES_LIMIT, name) },
  },
  question: { number: NUMBER, isShard: BOOLEAN, channels: list(CHANNEL, CHANNELS_MAX) },
  answer: { number: NUMBER, counts: list(NUMBER, CHANNELS_MAX) },
}
/** The index in `KINDS` is the number on the wire. Older versions send 3 to 5, so a new kind must not use those. */
const KIND = oneOf(Object.keys(KINDS) as SignalContent['kind'][])

export function encodeSignalContent(message: SignalContent): Uint8Array {
  const content = packFrame([KIND.pack(message.kind), ...packFields(KINDS[message.kind] as AnyFields, message)])
  // A second array, since earlier versions read the first one only, and with exactly these fields.
  return message.kind === 'message'
    ? Buffer.concat([content, packFrame(packVectorWithOrigins(message.after))])
    : content
}

/** `undefined`: the content is of another version, or no message at all. */
export function decodeSignalContent(content: Uint8Array): SignalContent | undefined {
  try {
    const reader = new FrameReader(content)
    reader.arrayLength(4, 'message')
    const kind = KIND.read(reader, 'kind', {})
    const message = readFields<SignalContent>(KINDS[kind], reader, { kind })
    return message.kind === 'message' ? Object.assign(message, { after: readAfter(reader) }) : message
  } catch (error) {
    if (error instanceof PeerError) return undefined
    throw error
  }
}

function readAfter(reader: FrameReader): VectorEntries {
  if (reader.isAtEnd) return []
  reader.array(2, 'after')
  return readVectorWithOrigins(reader)
}
