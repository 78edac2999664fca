/**
 * Decides which findings fail the run of a user's program: only those that break a guarantee of the manual while its
 * assumptions hold. The other invariants describe the inner workings of a cluster, such as its traffic or how soon it
 * notices a crash, and expect that only the plan disturbs it. Their checkers still run, so that a run is the same
 * whoever judges it. But a finding only stops its checker, and leaves a note in the trace.
 */

import { CHECKERS } from '../checkers/index.ts'
import { CHECKS } from '../history/checks.ts'
import { isWrite, namedKeys } from '../history/history.ts'
import { type Invariant, PROGRAM_ENDS, UndecidedCheck, Violation } from '../history/violation.ts'
import type { Checker, MakeChecker, Scene } from '../oracle/checker.ts'
import { NODES_KEEP_RUNNING } from '../run/simulation.ts'

/** The invariants that docs/guarantees.md names. */
export const GUARANTEED: ReadonlySet<string> = new Set(Object.keys(CHECKS).filter((id) => CHECKS[id]?.judgesPrograms))
/** These rest on what the voters have promised. */
const OF_VOTERS: ReadonlySet<string> = new Set(['I28', 'I29', 'I32'])
/** These compare merged values with the calls of the simulator's own clients. */
const OF_OWN_CALLS: ReadonlySet<string> = new Set(['I30', 'I38'])
/** These faults can leave a node without any seed that leads to its cluster. */
const MOVING_SEEDS: ReadonlySet<string> = new Set(['relocate', 'reusedAddress'])

export class UserVerdicts {
  /** One for each guarantee that was broken and excused, or could not be checked. */
  readonly warnings: string[] = []
  readonly checkers: readonly MakeChecker[] = [
    (scene) => this.#observerOf(scene),
    ...CHECKERS.map((make) => (scene: Scene) => this.#lenient(make(scene))),
  ]
  #scene: Scene | undefined
  #mayLackPromises = false

  /** Whether the run passes despite this violation. If so, the trace gets a note. */
  excuses(violation: Violation): boolean {
    if (violation instanceof UndecidedCheck) {
      this.warnings.push(`${violation.id} could not be checked completely, since ${violation.finding}`)
      return true
    }
    const reason = this.#excuseOf(violation)
    if (reason === undefined) return false
    this.#scene?.world.say(`${violation.id} is no longer checked, since ${reason}. It has found: ${violation.finding}`)
    if (GUARANTEED.has(violation.id)) this.warnings.push(`${violation.id} does not apply to this run, since ${reason}`)
    return true
  }

  /** A counted finding stops no checker, and changes nothing in the result, not even its `traceHash`. */
  note({ id, finding }: Violation): void {
    this.#scene?.world.tell?.(`${id} has noticed something that hearsay does not rule out: ${finding}`, undefined)
  }

  #excuseOf({ id }: Invariant): string | undefined {
    if (id === PROGRAM_ENDS.id || id === NODES_KEEP_RUNNING.id) return undefined
    if (!GUARANTEED.has(id)) return 'it is no guarantee for every program'
    if (this.#haveSeedsMoved) return 'a fault has changed the addresses of seeds'
    if (OF_VOTERS.has(id) && this.#mayLackPromises) return 'a disk was lost, or the voters were set again'
    if (OF_OWN_CALLS.has(id) && this.#sharesMergedValue) return 'the program has changed a value of the background'
    return undefined
  }

  get #haveSeedsMoved(): boolean {
    if (this.#scene === undefined) return false
    const { plan, world } = this.#scene
    return plan.steps.some(({ kind, atMs }) => MOVING_SEEDS.has(kind) && atMs <= world.nowMs)
  }

  get #sharesMergedValue(): boolean {
    if (this.#scene === undefined) return false
    const { clients, history, valueLedger } = this.#scene
    const ofProgram = history.calls.filter(({ client }) => !clients.some(({ name }) => name === client))
    const writes = ofProgram.filter(({ operation }) => isWrite(operation))
    return writes.some(({ operation }) => namedKeys(operation).some((key) => valueLedger.keys.has(key)))
  }

  /** Checks nothing, but notices when an assumption about the voters breaks. */
  #observerOf(scene: Scene): Checker {
    this.#scene = scene
    return {
      ...PROGRAM_ENDS,
      handles: { inputs: ['nameVoters'] },
      stepped: (_node, _now, input) => {
        this.#mayLackPromises ||= input.kind === 'nameVoters' && input.isAgain
      },
      diskReplaced: () => {
        this.#mayLackPromises = true
      },
    }
  }

  /** After an excused finding, the state of a checker is unreliable, so it receives no further events. */
  #lenient(checker: Checker): Checker {
    let isStopped = false
    const stopOrThrow = (error: unknown): undefined => {
      isStopped = error instanceof Violation && this.excuses(error)
      if (!isStopped) throw error
    }
    function* probe(): Generator<number, void> {
      try {
        if (!isStopped) yield* checker.probe?.() ?? []
      } catch (error) {
        stopOrThrow(error)
      }
    }
    const guarded =
      (handler: (...given: unknown[]) => unknown) =>
      (...given: unknown[]): unknown => {
        try {
          return isStopped ? undefined : handler.apply(checker, given)
        } catch (error) {
          return stopOrThrow(error)
        }
      }
    return new Proxy(checker, {
      get(_, name) {
        const member = Reflect.get(checker, name)
        if (typeof member !== 'function') return member
        return name === 'probe' ? probe : guarded(member)
      },
    })
  }
}
