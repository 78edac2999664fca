/** Reads from the output of `strace -f -y -x` what a process was about to write when it was killed. */

interface InterruptedWrite {
  readonly path: string
  readonly offset: number
  readonly bytes: Buffer
}

/** A positioned write, with its path, its buffers and its offset. The exit of another thread may split the line. */
const WRITE = /^\d+ +pwrite(?:64|v)\(\d+<([^>]+)>, (.*), \d+, (\d+)(?:\) += \S+| <unfinished \.\.\.>.*)$/gm
const KILLED = /^\d+ +(?:<\.\.\. )?pwrite.* = \?$/m
const STRING = /"((?:[^"\\]|\\.)*)"/g
const CONTROL_CHARACTERS: Readonly<Record<string, string>> = { f: '\f', n: '\n', r: '\r', t: '\t', v: '\v' }

/** Returns `undefined` unless the process was killed at a positioned write. */
export function interruptedWriteOf(trace: string): InterruptedWrite | undefined {
  if (!KILLED.test(trace)) return undefined
  const [, path, buffers, offset] = [...trace.matchAll(WRITE)].at(-1) ?? []
  if (path === undefined || buffers === undefined) throw new Error('the trace shows a write in an unknown format')
  const bytes = Buffer.concat([...buffers.matchAll(STRING)].map(([, text = '']) => bytesOf(text)))
  return { path, offset: Number(offset), bytes }
}

function bytesOf(escaped: string): Buffer {
  const text = escaped.replace(/\\x(..)|\\(.)/g, (_, hex: string | undefined, character: string) =>
    hex === undefined ? (CONTROL_CHARACTERS[character] ?? character) : String.fromCharCode(Number.parseInt(hex, 16)),
  )
  return Buffer.from(text, 'latin1')
}
