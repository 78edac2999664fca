/** Converts between bytes and text, for storage that accepts only strings. */

/** One character for each byte. */
export function toUnits(bytes: Uint8Array): string {
  let text = ''
  for (let at = 0; at < bytes.length; at += 4_096)
    text += Reflect.apply(String.fromCharCode, undefined, bytes.subarray(at, at + 4_096))
  return text
}

export function fromUnits(text: string): Uint8Array {
  return Uint8Array.from(text, (unit) => unit.charCodeAt(0))
}
