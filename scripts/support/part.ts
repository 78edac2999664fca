/**
 * Runs one part of a script with many checks: it prints its progress, returns its number of failures, and sets the exit
 * code.
 */

import type { ArgumentsCamelCase, InferredOptionTypes, Options } from 'yargs'

/** The values of the flags of a command, by their names in camel case. */
export type OptionsOf<Flags extends Record<string, Options>> = ArgumentsCamelCase<InferredOptionTypes<Flags>>

/** Prints one line. */
export type Say = (line: string) => void

export function say(line: string): void {
  process.stdout.write(`${line}\n`)
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}

export function stackOf(error: unknown): string {
  return (error instanceof Error && error.stack) || String(error)
}

/** Ends the process after a wrong command line. */
export function refuse(why: string): never {
  process.stderr.write(`${why}\n`)
  process.exit(2)
}

/** Ends the process, with exit code 1 if the part had failures or threw. */
export async function runPart(part: Promise<number>): Promise<never> {
  try {
    if ((await part) > 0) process.exitCode = 1
  } catch (error) {
    say(`FAILED: ${stackOf(error)}`)
    process.exitCode = 1
  }
  // A hanging child or thread must not keep this process alive.
  process.exit()
}
