/** What the tests of `history` and `revert` share. */

import type { HearsayNode } from '../../src/node/create-node.ts'
import { eventually } from '../support/nodes.ts'
import { run } from './command.ts'

export const RECORDING: { historyPrefixes: string[] } = { historyPrefixes: ['shop/'] }

export function at(
  { url }: { url: string },
  line: string,
  options: Parameters<typeof run>[1] = {},
): ReturnType<typeof run> {
  return run([...line.split(' '), '--url', url], options)
}

export function linesOf({ stdout }: { stdout: string }): Record<string, unknown>[] {
  return stdout
    .split('\n')
    .filter(Boolean)
    .map((line) => JSON.parse(line))
}

export async function contents(node: HearsayNode): Promise<Record<string, unknown>> {
  const entries = await node.scan('shop/').toArray()
  return Object.fromEntries(entries.map(({ key, value }) => [key.slice(5), value]))
}

/** A time after all earlier writes, and not after the next one. */
export async function mark(): Promise<string> {
  const startMs = Date.now()
  await eventually(() => Date.now() > startMs + 20)
  return new Date(startMs + 10).toISOString()
}
