/**
 * The processes of a user's program, and the faults that strike them. These faults stay out of the plan that the checkers
 * see: they disturb no node, so they must excuse none.
 */

import { invalidArgument } from '../../src/core/errors.ts'
import { between, pauseMs } from '../faults/family/draw.ts'
import type { StruckProcesses } from '../faults/family/fault-family.ts'
import { familyOf } from '../faults/index.ts'
import { isProcessName, PROCESS_NAME_CHARS_MAX, type ProcessFault } from '../faults/node/user-processes.ts'
import type { ProgramLog } from '../report/program-log.ts'
import type { Simulation } from '../run/simulation.ts'
import type { Scope } from '../time/scope.ts'
import type { SimulatedProcess } from './cluster.ts'
import type { Course } from './course.ts'
import { type After, MainRun } from './main-run.ts'
import { Supervisor } from './supervisor.ts'

/** Without aim, each kind of fault is switched on for this share of the processes. */
const STRUCK_SHARE = 0.5
/** The mean time between two such faults of one kind, for a harsh and for a mild seed. */
const STRIKE_EVERY_MS = [3_000, 20_000] as const

/** The faults of processes that a run is to have. */
export interface ProcessFaults {
  readonly listed: readonly ProcessFault[]
  /** Only a running program reveals its processes, so the random faults of each are drawn when it first starts. */
  readonly randomKinds: readonly string[]
}

interface Surroundings {
  readonly simulation: Simulation
  readonly course: Course
  readonly log: ProgramLog
  readonly after: After
  accessOf(run: MainRun): SimulatedProcess
  scopeOf(run: MainRun): Scope | undefined
}

export class Processes implements StruckProcesses {
  readonly #around: Surroundings
  /** Name → its latest process. */
  readonly #supervisors = new Map<string, Supervisor>()
  /** The number of the event in which a run has crashed. */
  readonly #crashEvents = new WeakMap<MainRun, number>()
  #randomKinds: readonly string[] = []

  constructor(around: Surroundings) {
    this.#around = around
  }

  /** The processes that the program has crashed or paused, and not let continue. */
  get halted(): readonly string[] {
    return [...this.#supervisors].filter(([, { awaitsProgram }]) => awaitsProgram).map(([name]) => name)
  }

  /** A process that has ended is still found, since its program cannot know when that happens. */
  find(name: string): Supervisor | undefined {
    return this.#supervisors.get(name)
  }

  plan({ listed, randomKinds }: ProcessFaults): void {
    this.#randomKinds = randomKinds
    for (const fault of listed) this.#schedule(fault)
  }

  run<Result>(name: string, main: (process: SimulatedProcess) => Result | PromiseLike<Result>): Promise<Result> {
    this.#checkName(name)
    if (typeof main !== 'function') throw invalidArgument('runProcess needs the main function of the process')
    if (!this.#supervisors.has(name)) this.#drawFaults(name)
    const supervisor = new Supervisor(main, {
      log: this.#around.log.ofProcess(name),
      newRun: () => this.#newRun(name),
      accessOf: this.#around.accessOf,
      outlived: (run) => this.noteUse(run),
    })
    this.#supervisors.set(name, supervisor)
    supervisor.begin()
    return supervisor.result as Promise<Result>
  }

  crash(name: string): (() => void) | undefined {
    return this.find(name)?.crash(Symbol())
  }

  pause(name: string): (() => void) | undefined {
    return this.find(name)?.pause(Symbol())
  }

  /** Code of this run is executing. If it has crashed in an earlier event, something outside the process has woken it. */
  noteUse(run: MainRun): void {
    const { simulation, course } = this.#around
    const crashEvent = this.#crashEvents.get(run) ?? Number.POSITIVE_INFINITY
    if (crashEvent < simulation.world.events) course.survivors.add(run.name)
  }

  #checkName(name: string): void {
    if (!isProcessName(name))
      throw invalidArgument(`the name of a process is a text of 1 to ${PROCESS_NAME_CHARS_MAX} characters`)
    const { machines, plan } = this.#around.simulation
    const joinsLater = plan.steps.some((step) => step.kind === 'join' && step.name === name)
    if (joinsLater || machines.some((node) => node.name === name))
      throw invalidArgument(`the name ${name} is in use by a node`)
    const state = this.find(name)?.state ?? 'exited'
    if (state !== 'exited') throw invalidArgument(`the name ${name} is in use by a process that has not ended`)
  }

  #newRun(name: string): MainRun {
    const { simulation, course, after, scopeOf } = this.#around
    const { world, network } = simulation
    const run = new MainRun(name, network, after, scopeOf)
    const life = course.beginSpell(name, 'life')
    run.observe((state) => {
      if (state === 'crashed') this.#crashEvents.set(run, world.events)
      if (run.isOver) life.endedMs = world.nowMs
      world.traceText(`${name} ${state}`)
    })
    return run
  }

  #drawFaults(name: string): void {
    const { world, plan } = this.#around.simulation
    for (const kind of this.#randomKinds) {
      const rng = world.rng(`fault ${kind} of ${name}`)
      if (rng() >= STRUCK_SHARE) continue
      const everyMs = between(rng, ...STRIKE_EVERY_MS)
      const timeAfter = (ms: number): number => Math.floor(ms + pauseMs(rng, everyMs)) + 1
      for (let atMs = timeAfter(world.nowMs); atMs < plan.lengthMs; atMs = timeAfter(atMs)) {
        const { forMs } = familyOf(kind).draw(rng, { names: [], fsync: plan.fsync, processes: [name] })
        this.#schedule({ kind, atMs, process: name, forMs: Math.min(forMs, plan.lengthMs - atMs) } as ProcessFault)
      }
    }
  }

  #schedule(fault: ProcessFault): void {
    const { simulation, course } = this.#around
    const { world, nemesis } = simulation
    course.processFaults.push(fault)
    world.scheduleAt(fault.atMs, world.hash(`${fault.kind} ${fault.process}`), () => nemesis.strike(fault))
  }
}
