/**
 * The contents of signals: published messages, and the queries with which the Redis ports of a cluster count
 * subscribers and list their channels. Each is an array whose first field identifies its kind.
 */

import type { VectorEntries } from '../../core/model/version-vector.ts'
import { packVectorWithOrigins, readVectorWithOrigins } from '../encoding/entry-codec.ts'
import {
  type AnyFields,
  BOOLEAN,
  type FieldsOf,
  HASH,
  integer,
  list,
  oneOf,
  optional,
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
/** The maximum number of names in one listing. */
const LISTED_NAMES_MAX = 131_072
/** A pattern may be longer than a channel. This includes the prefix of the port. */
const NAME_BYTES_MAX = 8_192

/** What a Redis client can subscribe to. The order is that of the numbers on the wire. */
const CHANNEL_KINDS = ['channel', 'pattern', 'shard'] as const
export type ChannelKind = (typeof CHANNEL_KINDS)[number]

/** The latest writes that the publisher's node had. Subscribers receive the message once their own node has them too. */
export interface EarlierWrites {
  readonly after: VectorEntries
  /** Set if `after` is abridged. */
  readonly restHash?: string
}

/** A published message. The shard channels of Redis Cluster (`isShard`) have a separate namespace. */
export interface Published extends EarlierWrites {
  readonly kind: 'message'
  readonly isShard: boolean
  /** The full name, with the prefix of the port or sub-store. */
  readonly channel: string
  readonly payload: Uint8Array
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

/** Asks for the channels or patterns that have a subscriber and begin with `prefix`. */
export interface ListRequest {
  readonly kind: 'listRequest'
  /** Echoed in the listing. */
  readonly number: number
  readonly channelKind: ChannelKind
  readonly prefix: string
}

export interface Listing {
  readonly kind: 'listing'
  readonly number: number
  /** The full names; `undefined` if they are too many to send. */
  readonly names: readonly string[] | undefined
}

export type SignalContent = Published | Question | Answer | ListRequest | Listing

const NUMBER = integer(0)
const CHANNEL = text(CHANNEL_BYTES_MAX)
const NAME = text(NAME_BYTES_MAX)

const KINDS: {
  readonly [K in SignalContent['kind']]: FieldsOf<Omit<Extract<SignalContent, { kind: K }>, keyof EarlierWrites>>
} = {
  message: {
    isShard: BOOLEAN,
    channel: CHANNEL,
    payload: { pack: (payload) => payload, read: (reader, name) => reader.bytes(VALUE_BYTES_LIMIT, name) },
  },
  question: { number: NUMBER, isShard: BOOLEAN, channels: list(CHANNEL, CHANNELS_MAX) },
  answer: { number: NUMBER, counts: list(NUMBER, CHANNELS_MAX) },
  listRequest: { number: NUMBER, channelKind: oneOf(CHANNEL_KINDS), prefix: NAME },
  listing: { number: NUMBER, names: optional(list(NAME, LISTED_NAMES_MAX)) },
}
/** The position of a kind is its number on the wire. The numbers 3 to 5 are unused. */
const KIND = oneOf(['message', 'question', 'answer', 'retired', 'retired', 'retired', 'listRequest', 'listing'])

export function encodeSignalContent(message: SignalContent): Uint8Array {
  const content = packFrame([KIND.pack(message.kind), ...packFields(KINDS[message.kind] as AnyFields, message)])
  if (message.kind !== 'message') return content
  // Further arrays, since the previous release reads the first one with exactly these fields.
  const rest = message.restHash === undefined ? [] : [packFrame([HASH.pack(message.restHash)])]
  return Buffer.concat([content, packFrame(packVectorWithOrigins(message.after)), ...rest])
}

/** `undefined`: the content is of another version, or no message at all. */
export function decodeSignalContent(content: Uint8Array): SignalContent | undefined {
  try {
    const reader = new FrameReader(content)
    reader.arrayLength(4, 'message')
    const kind = KIND.read(reader, 'kind', {})
    if (kind === 'retired') return undefined
    const message = readFields<SignalContent>(KINDS[kind], reader, { kind })
    return message.kind === 'message' ? Object.assign(message, readEarlierWrites(reader)) : message
  } catch (error) {
    if (error instanceof PeerError) return undefined
    throw error
  }
}

function readEarlierWrites(reader: FrameReader): EarlierWrites {
  if (reader.isAtEnd) return { after: [] }
  reader.array(2, 'after')
  const after = readVectorWithOrigins(reader)
  if (reader.isAtEnd) return { after }
  reader.array(1, 'rest')
  return { after, restHash: HASH.read(reader, 'restHash', {}) }
}
