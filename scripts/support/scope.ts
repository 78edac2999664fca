/**
 * Owns processes, mounts and folders, and removes each once, the newest first: at the end of an `await using`, or when
 * this process ends, also after a signal.
 */

import { mkdtempSync, realpathSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { messageOf } from './part.ts'

/** The steps of all scopes that have not run yet. */
const pending = new Set<() => unknown>()

export class Scope {
  readonly #steps: (() => unknown)[] = []

  /** An ending process awaits nothing, so `undo` must do the essential part before its first `await`. */
  defer(undo: () => unknown): void {
    if (!process.listeners('exit').includes(undoAll)) undoAtExit()
    pending.add(undo)
    this.#steps.push(undo)
  }

  keep<T extends AsyncDisposable>(resource: T): T {
    this.defer(() => resource[Symbol.asyncDispose]())
    return resource
  }

  /** Creates a temporary folder. Its path has no symbolic links, because mounts and strace compare paths as text. */
  folder(purpose: string, parent: string = tmpdir()): string {
    const folder = realpathSync(mkdtempSync(join(parent, `hearsay-${purpose}-`)))
    // A child that ends with this process may write a moment longer.
    this.defer(() => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }))
    return folder
  }

  /** If a step throws, the older steps run when this process ends. */
  async [Symbol.asyncDispose](): Promise<void> {
    for (const undo of this.#steps.toReversed()) if (pending.delete(undo)) await undo()
  }
}

function undoAtExit(): void {
  process.on('exit', undoAll)
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const)
    process.on(signal, () => {
      process.stderr.write(`${signal}: removing temporary files, mounts and processes\n`)
      process.exit(130)
    })
}

function undoAll(): void {
  for (const undo of [...pending].reverse()) {
    try {
      undo()
    } catch (error) {
      process.stderr.write(`cleanup failed: ${messageOf(error)}\n`)
    }
  }
}
