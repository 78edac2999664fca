/** Makes a command of a part of `npm run chaos`. The command first tries whether this machine allows the part. */

import { execFileSync } from 'node:child_process'
import type { CommandModule, Options } from 'yargs'
import { type OptionsOf, runPart, say } from '../support/part.ts'
import { Scope } from '../support/scope.ts'

/** A right that a part needs, such as `mount file systems`. */
export interface Need {
  readonly right: string
  /** Throws the error of `run` if a program is missing or refuses. */
  attempt(scope: Scope): void
}

interface ChaosPart<Flags extends Record<string, Options>> {
  readonly name: string
  readonly about: string
  readonly flags: Flags
  readonly need: Need
  /** Returns the number of failures. */
  run(options: OptionsOf<Flags>, scope: Scope): Promise<number>
}

export const SEED = { type: 'number', default: 1, describe: 'seed of the writes' } as const
export const SEGMENT_BYTES = { type: 'number', describe: 'size of a log segment, bytes' } as const

export function chaosPart<Flags extends Record<string, Options>>(part: ChaosPart<Flags>): CommandModule {
  const { name, about, flags, need } = part
  const runOrSkip = async (options: OptionsOf<Flags>): Promise<number> => {
    const why = await whyNot(need)
    await using scope = new Scope()
    if (why === undefined) return await part.run(options, scope)
    say(`${name}: skipped: ${why}`)
    return 0
  }
  return { command: name, describe: about, builder: flags, handler: (argv) => runPart(runOrSkip(argv as never)) }
}

/** Returns the program's output. */
export function run(program: string, ...args: readonly string[]): string {
  return execFileSync(program, args, { stdio: 'pipe', encoding: 'utf8' })
}

/** `undefined` if this machine allows it. */
export async function whyNot({ right, attempt }: Need): Promise<string | undefined> {
  try {
    await using scope = new Scope()
    attempt(scope)
    return undefined
  } catch (error) {
    const { code, path, stderr, message } = error as NodeJS.ErrnoException & { stderr?: Buffer }
    if (code === 'ENOENT') return `${path} is not installed`
    return `this process may not ${right}: ${(stderr?.toString().trim() || message).split('\n')[0]}`
  }
}
