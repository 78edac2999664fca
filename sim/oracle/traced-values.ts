/**
 * Traced values are merged values whose content reveals exactly which changes it includes. Each addition to one of their elements
 * is a different power of two, and each member of a set is inserted once. They never expire. So a checker can compare two reads
 * without looking into a node.
 */

import type { Entry } from '../../src/core/model/entry.ts'
import { TRACED_PREFIX } from '../history/operation.ts'
import type { MadeOperation } from './value-ledger.ts'

/** Identifies one addition or inserted member as `<element> <amount>`. The amount of a member is 0. */
export type Part = string

export function isTraced(key: string): boolean {
  return key.startsWith(TRACED_PREFIX)
}

export function partOf({ element, number }: Pick<MadeOperation, 'element' | 'number'>): Part {
  return `${element} ${number}`
}

export function elementOfPart(part: Part): string {
  return part.slice(0, part.lastIndexOf(' '))
}

/** The parts that a reader finds in the JSON form of a value. */
export function partsIn(entry: Entry | undefined): ReadonlySet<Part> {
  if (entry?.kind !== 'live') return new Set()
  const json = JSON.parse(Buffer.from(entry.value).toString()) as ValueJson
  if (typeof json === 'number') return new Set(additionsIn('', json))
  if (!Array.isArray(json)) return new Set(Object.entries(json).flatMap(([name, sum]) => additionsIn(`f${name}`, sum)))
  return new Set(json.flatMap(partsOfMember))
}

type Member = string | [name: string, score: number]
type ValueJson = number | Record<string, number> | Member[]

function partsOfMember(member: Member): readonly Part[] {
  if (typeof member === 'string') return [partOf({ element: `m${member}`, number: 0 })]
  const [name, score] = member
  return additionsIn(`z${name}`, score)
}

function additionsIn(element: string, sum: number): readonly Part[] {
  const parts: Part[] = []
  for (let number = 1; number <= sum; number *= 2)
    if (Math.floor(sum / number) % 2 === 1) parts.push(partOf({ element, number }))
  return parts
}
