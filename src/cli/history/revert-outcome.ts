/** Prints the verdicts of a revert, and their sums. */

import { count } from '../../diagnosis/words.ts'
import type { Selection } from '../../undo/selection.ts'
import type { Verdict } from '../../undo/verdict.ts'
import type { VerbIo } from '../command/verb-io.ts'
import { keyText } from '../terminal/key-form.ts'
import { plain } from '../terminal/style.ts'
import type { CodecName } from '../terminal/value-form.ts'
import { RevertTally } from './revert-tally.ts'
import { periodWords } from './selection-flags.ts'
import { changeJson, stateText } from './state-form.ts'

interface OutputArgs {
  readonly json: boolean
  readonly dryRun: boolean
  readonly codec: CodecName
}

export class RevertOutcome {
  readonly #tally = new RevertTally()
  readonly #args: OutputArgs
  readonly #io: VerbIo
  readonly #verb: string

  constructor(args: OutputArgs, io: VerbIo) {
    this.#args = args
    this.#io = io
    this.#verb = args.dryRun ? 'would restore' : 'restored'
  }

  async add(verdict: Verdict): Promise<void> {
    const { json, codec } = this.#args
    const { kind: outcome, key } = verdict
    this.#tally.add(verdict)
    const name = keyText(key, this.#io.stdout.isTerminal)
    if (verdict.kind === 'skipped')
      await this.#io.result({ key, outcome, reason: verdict.reason }, `skipped ${name}: ${plain(verdict.reason)}`)
    if (verdict.kind !== 'restored') return
    const { from, to } = verdict
    if (json) await this.#io.print(changeJson({ key, outcome }, from, to, codec))
    else await this.#io.print(`${this.#verb} ${name}: ${stateText(from, codec)} -> ${stateText(to, codec)}`)
  }

  get hasSkipped(): boolean {
    return this.#tally.counts.skipped > 0
  }

  async finish(selection: Selection, nowMs: number, isIncomplete: boolean): Promise<void> {
    const { json, dryRun } = this.#args
    const { counts, isEmpty, planWords, resultWords } = this.#tally
    const { restored, skipped, unchanged } = counts
    const words = [`${this.#verb} ${count(restored, 'key')}`]
    if (skipped > 0) words.push(`skipped ${count(skipped, 'key')}`)
    if (unchanged > 0) words.push(`${count(unchanged, 'key has', 'keys have')} the old value already`)
    const period = { sinceMs: selection.fromMs, untilMs: Math.min(selection.toMs, nowMs) }
    await this.#io.result({ ...counts, dryRun, incomplete: isIncomplete, ...period }, words.join('; '))
    if (json || isEmpty) return
    // Scripts parse the line above, so the details go to standard error.
    this.#io.tell(`keys written ${periodWords(selection, nowMs)}: ${dryRun ? `would ${planWords}` : resultWords}`)
  }
}
