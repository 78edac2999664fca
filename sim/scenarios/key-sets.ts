/**
 * Sets of keys that a writer replaces in numbered rounds. Each value identifies its round, so reads can be checked
 * without the ledger.
 */

import { string } from '../../src/client/codecs/codec.ts'
import type { BatchOperation } from '../../src/client/store/store-options.ts'
import { toElement } from '../../src/core/model/hidden-key.ts'
import type { Change } from '../../src/core/model/write-request.ts'
import { PREFIX } from '../devices/device.ts'
import type { Program } from '../program/program.ts'

/** More keys than a simulated node merges in one slice. Each round deletes one of them and puts all others. */
const PLAIN_KEYS = 20

export interface KeySet {
  /** The number of values that `roundsIn` finds in a complete set. */
  readonly size: number
  /** `valueLength` applies to the plain keys. */
  write(round: number, valueLength: number): Promise<unknown>
}

/** A client writes each round with one `batch`. */
export function plainSet(program: Program, node: string): KeySet {
  const client = program.connect<string>(node, { codec: string, discover: false })
  return {
    size: PLAIN_KEYS - 1,
    write: (round, valueLength) => client.batch(plainOperations(node, round, valueLength)),
  }
}

/** Each round is a transaction with one command for each plain key, one for a counter, and one for all fields of a map. */
export function mixedSet(program: Program, node: string, fields: number): KeySet {
  let counted = 0
  const write = async (round: number, valueLength: number): Promise<void> => {
    const plain = plainOperations(node, round, valueLength).map((operation) => [toChange(operation)])
    const addition: Change = { kind: 'add', key: `${PREFIX}counter/${node}`, element: '', by: round - counted }
    const value = string.encode(`${round}`)
    const map = Array.from({ length: fields }, (_, at): Change => {
      return { kind: 'putElement', key: `${PREFIX}map/${node}`, element: toElement('map', `${at}`), value }
    })
    await program.transact(node, [[addition], ...plain, map])
    counted = round
  }
  return { size: PLAIN_KEYS + fields, write }
}

/** Extracts the round number from each visible plain value, counter and field of this node's set. */
export function roundsIn(shown: ReadonlyMap<string, string>, node: string): readonly number[] {
  const texts = [...shown].filter(([key]) => key.endsWith(node)).map(([, text]) => text)
  return texts.flatMap((text) =>
    text.startsWith('{') ? Object.values<number>(JSON.parse(text)) : Number.parseInt(text, 10),
  )
}

function plainOperations(node: string, round: number, valueLength: number): BatchOperation<string>[] {
  const value = `${round}`.padEnd(valueLength)
  return Array.from({ length: PLAIN_KEYS }, (_, at) => {
    const key = `${PREFIX}${at}/${node}`
    return at === round % PLAIN_KEYS ? { type: 'del', key } : { type: 'put', key, value }
  })
}

function toChange(operation: BatchOperation<string>): Change {
  const { key } = operation
  return operation.type === 'put'
    ? { kind: 'put', key, value: string.encode(operation.value) }
    : { kind: 'delete', key }
}
