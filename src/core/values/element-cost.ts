/** The memory that the write of one element needs until its turn ends, as measured on real nodes. */

/** For an element whose key and name together are short. */
export const ELEMENT_WRITE_BYTES = 512
export const SHORT_NAME_LENGTH = 32
/** A write copies each further character several times. */
const CHARACTER_BYTES = 8

/** `length`: that of the key and the name together. */
export function elementWriteBytes(length: number): number {
  return ELEMENT_WRITE_BYTES + CHARACTER_BYTES * Math.max(0, length - SHORT_NAME_LENGTH)
}
