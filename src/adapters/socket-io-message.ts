/**
 * The messages between socket.io servers. Any client may publish on their channels, and socket.io reads a message
 * without checking it, so `decode` returns only messages that have the fields of their type.
 */

import { type ClusterMessage, type ClusterResponse, MessageType } from 'socket.io-adapter'
import { msgpack } from '../client/store/msgpack-codec.ts'

/** Marks bytes in JSON, as socket.io does between server and browser. */
interface Placeholder {
  readonly _placeholder: true
  readonly num: number
}

/** Encodes a message as socket.io does for browsers: JSON, followed by its binary attachments. */
export function encode(message: ClusterMessage | ClusterResponse): Uint8Array {
  const attachments: Uint8Array[] = []
  const text = JSON.stringify(message, function (this: Record<string, unknown>, name, value: unknown) {
    // Read the original field, because a `Buffer` has already been converted by its `toJSON` in `value`.
    const attachment = toBytes(this[name])
    return attachment ? ({ _placeholder: true, num: attachments.push(attachment) - 1 } satisfies Placeholder) : value
  })
  return msgpack.encode([text, ...attachments])
}

/** Throws if the bytes are not the message of a server. */
export function decode(payload: Uint8Array): ClusterMessage {
  const message = parse(payload)
  if (!isObject(message) || typeof message.uid !== 'string') throw new TypeError('the message has no sender')
  const data = isObject(message.data) ? message.data : {}
  if (!matchesType(message.type, data)) throw new TypeError(`the data does not match the message type ${message.type}`)
  return message as ClusterMessage
}

function matchesType(type: unknown, data: Record<string, unknown>): boolean {
  switch (type) {
    case MessageType.BROADCAST:
      return isSelection(data.opts) && isObject(data.packet) && Array.isArray(data.packet.data)
    case MessageType.SOCKETS_JOIN:
    case MessageType.SOCKETS_LEAVE:
      return isSelection(data.opts) && Array.isArray(data.rooms)
    case MessageType.DISCONNECT_SOCKETS:
    case MessageType.FETCH_SOCKETS:
      return isSelection(data.opts)
    case MessageType.SERVER_SIDE_EMIT:
      return Array.isArray(data.packet)
    case MessageType.FETCH_SOCKETS_RESPONSE:
      return Array.isArray(data.sockets) && data.sockets.every(isObject)
    case MessageType.SERVER_SIDE_EMIT_RESPONSE:
    case MessageType.BROADCAST_CLIENT_COUNT:
    case MessageType.BROADCAST_ACK:
      return typeof data.requestId === 'string'
    default:
      // Heartbeats have no data, and socket.io ignores the types of later versions.
      return typeof type === 'number'
  }
}

/** Whether the value selects sockets by their rooms. */
function isSelection(value: unknown): boolean {
  return isObject(value) && Array.isArray(value.rooms) && Array.isArray(value.except)
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null
}

function parse(payload: Uint8Array): unknown {
  const [text, ...attachments] = msgpack.decode(payload) as [string, ...Uint8Array[]]
  if (attachments.length === 0) return JSON.parse(text)
  return JSON.parse(text, (_, value: Placeholder | null) =>
    value?._placeholder === true ? Buffer.from(attachments[value.num] ?? []) : value,
  )
}

function toBytes(value: unknown): Uint8Array | undefined {
  if (value instanceof ArrayBuffer) return new Uint8Array(value)
  return ArrayBuffer.isView(value) ? new Uint8Array(value.buffer, value.byteOffset, value.byteLength) : undefined
}
