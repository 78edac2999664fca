/**
 * Keeps one process of a user's program running: after a crash it starts `main` again, until one run ends by itself.
 * Faults may overlap, so the end of one does not undo another.
 */

import { warnOfNoEffect } from '../../src/local/test-cluster.ts'
import type { ProcessLog } from '../report/program-log.ts'
import { inScope } from '../time/scope.ts'
import type { SimulatedProcess } from './cluster.ts'
import type { MainRun } from './main-run.ts'

/** What a supervisor needs from its program. */
export interface Machine {
  readonly log: ProcessLog
  newRun(): MainRun
  /** What `main` receives. */
  accessOf(run: MainRun): SimulatedProcess
  /** `main` has ended in a run that had crashed before. */
  outlived(run: MainRun): void
}

/** The program itself, or one fault. */
type Cause = 'program' | symbol

export class Supervisor {
  readonly #outcome = Promise.withResolvers<unknown>()
  readonly result: Promise<unknown> = this.#outcome.promise
  readonly #main: (process: SimulatedProcess) => unknown
  readonly #machine: Machine
  readonly #pausedBy = new Set<Cause>()
  #run: MainRun
  /** Who ends the current crash. */
  #keptDownBy: Cause | undefined

  /** Call `begin` next. */
  constructor(main: (process: SimulatedProcess) => unknown, machine: Machine) {
    this.#main = main
    this.#machine = machine
    this.#run = machine.newRun()
  }

  get state(): MainRun['state'] {
    return this.#run.state
  }

  /** Whether only the program can make the process continue. */
  get awaitsProgram(): boolean {
    return this.#keptDownBy === 'program' || this.#pausedBy.has('program')
  }

  begin(): void {
    const run = this.#run
    const { log } = this.#machine
    log.started()
    const outcome = inScope(run.scope, async () => await this.#main.call(undefined, this.#machine.accessOf(run)))
    const end = (how: 'returns' | 'throws', value: unknown): void => {
      if (run.state === 'crashed') this.#machine.outlived(run)
      run.proceed(() => {
        log.ended(how, value)
        run.exit()
        this.#outcome.resolve(outcome)
      })
    }
    outcome.then(
      (result) => end('returns', result),
      (error: unknown) => end('throws', error),
    )
  }

  /** Returns a function that starts the process again, unless the program has meanwhile started or crashed it. */
  crash(cause: Cause): () => void {
    const isKeptDownLonger = this.state === 'crashed' && cause === 'program'
    if (isKeptDownLonger) this.#keptDownBy = cause
    if (this.#run.isOver) return () => {}
    this.#keptDownBy = cause
    this.#pausedBy.clear()
    this.#machine.log.crashed()
    this.#run.crash()
    return () => {
      if (this.#keptDownBy === cause) this.start()
    }
  }

  start(): void {
    if (this.state === 'paused') warnOfNoEffect('start', this.#run.name, 'paused')
    if (this.state !== 'crashed') return
    this.#keptDownBy = undefined
    this.#run = this.#machine.newRun()
    this.begin()
  }

  /** Returns a function that ends this pause. */
  pause(cause: Cause): () => void {
    if (this.#keptDownBy === 'program' && cause === 'program') warnOfNoEffect('pause', this.#run.name, 'down')
    if (this.#run.isOver) return () => {}
    this.#pausedBy.add(cause)
    if (this.state === 'running') {
      this.#machine.log.paused()
      this.#run.pause()
    }
    return () => this.resume(cause)
  }

  resume(cause: Cause): void {
    if (this.#keptDownBy === 'program' && cause === 'program') warnOfNoEffect('resume', this.#run.name, 'down')
    const wasPaused = this.#pausedBy.delete(cause)
    if (!wasPaused || this.#pausedBy.size > 0) return
    this.#machine.log.resumed()
    this.#run.resume()
  }
}
