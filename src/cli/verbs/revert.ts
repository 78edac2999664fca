/** `hearsay revert`: undoes recorded changes. It first works out all of its writes, and then asks for confirmation. */

import { count } from '../../diagnosis/words.ts'
import { lacksRevisions, readGapReport } from '../../undo/gaps.ts'
import { inBatches, Reverter } from '../../undo/reverter.ts'
import { listRevisions } from '../../undo/revision-list.ts'
import { undosOf } from '../../undo/undo.ts'
import type { Verdict } from '../../undo/verdict.ts'
import { defineVerb, usage, type Verb } from '../command/verb.ts'
import type { VerbIo } from '../command/verb-io.ts'
import { AGREE_EXIT_CODES, AGREE_FLAG, CLIENT_FLAGS, clientOf } from '../connection/node-client.ts'
import { confirmUnder } from '../history/confirmation.ts'
import { gapWarnings, HISTORY_HINTS } from '../history/gap-warnings.ts'
import { SELECTION_FLAGS, selectionOf } from '../history/selection-flags.ts'
import { changeJson, stateText } from '../history/state-form.ts'
import { UndoSpool } from '../history/undo-spool.ts'
import { EXIT } from '../io/exit-codes.ts'
import { DRY_RUN_FLAG, YES_FLAG } from '../terminal/confirm.ts'
import { keyText } from '../terminal/key-form.ts'
import { plain } from '../terminal/style.ts'
import { CODEC_FLAG, type CodecName } from '../terminal/value-form.ts'

export const revert: Verb = defineVerb({
  name: 'revert',
  summary: 'Undo recorded changes of keys.',
  details:
    'Gives each key the value and expiry that it had before the changes that `hearsay history` lists with the same flags, and deletes the keys that those changes created. A counter keeps its later increments. The command asks for confirmation; without a terminal it requires --yes.\n\nIt skips and reports keys that have changed since, and old values that it cannot restore: maps, sets, rankings, values above 1 MiB, and expired values. The exit code is then 1, as it is if the prefix has no history, or if revisions of the period were dropped or could not be recorded. A key whose latest write was agreed gets an agreed write.\n\nA revert is not atomic. It is safe to run the same command again, for example after an interruption. To undo a revert, give --since as the time at which it began. Wait until partitions have healed, because the node cannot see newer writes on the other side.',
  operands: [{ name: 'PREFIX', describe: 'only keys that begin with this' }],
  flags: { ...SELECTION_FLAGS, ...DRY_RUN_FLAG, ...AGREE_FLAG, ...YES_FLAG, ...CODEC_FLAG, ...CLIENT_FLAGS },
  hints: HISTORY_HINTS,
  exitCodes: AGREE_EXIT_CODES,
  examples: [
    ['hearsay revert prices/ --since 10m --dry-run', 'show what undoing the last ten minutes would change'],
    ['hearsay revert stock/ --since 2026-03-01T14:30Z --by ada', 'undo what the token ada has done since then'],
  ],
  run: async (args, [prefix = ''], io) => {
    if (args.since === undefined) throw usage('revert needs --since, as in --since 10m')
    const client = await clientOf(args, io)
    const atStart = await readGapReport(client, prefix)
    const { nowMs } = atStart
    const startedMs = performance.now()
    const selection = selectionOf(args, nowMs)
    const clock = (): number => nowMs + performance.now() - startedMs
    const reverter = new Reverter(client, { clock, agree: args.agree })
    const outcome = new Outcome(args, io)
    const planned = new UndoSpool()
    io.defer(() => planned.close())
    for await (const undos of inBatches(undosOf(listRevisions(client, prefix), selection, atStart))) {
      const verdicts = await reverter.preview(undos)
      for (const verdict of verdicts) if (args.dryRun || verdict.kind !== 'restored') await outcome.add(verdict)
      if (!args.dryRun) planned.add(undos.filter((_, at) => verdicts[at]?.kind === 'restored'))
    }
    const report = await readGapReport(client, prefix)
    const warnings = gapWarnings(report, prefix, selection)
    for (const warning of warnings) io.warn(warning)
    if (planned.size > 0 && !(await confirmUnder(prefix, `revert ${count(planned.size, 'key')}`, args.yes, io))) {
      io.tell('nothing was reverted')
      return EXIT.no
    }
    for await (const undos of planned.batches()) await reverter.apply(undos, (verdict) => outcome.add(verdict))
    await outcome.finish(warnings.length > 0)
    return outcome.hasSkipped || lacksRevisions(report, selection) ? EXIT.no : EXIT.ok
  },
})

interface OutputArgs {
  readonly json: boolean
  readonly dryRun: boolean
  readonly codec: CodecName
}

/** Prints and counts the verdicts. */
class Outcome {
  readonly #counts = { restored: 0, skipped: 0, unchanged: 0 }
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
    this.#counts[outcome]++
    const name = keyText(key, this.#io.stdout.isTerminal)
    if (verdict.kind === 'skipped')
      await this.#io.result({ key, outcome, reason: verdict.reason }, `skipped ${name}: ${plain(verdict.reason)}`)
    if (verdict.kind !== 'restored') return
    const { from, to } = verdict
    if (json) await this.#io.print(changeJson({ key, outcome }, from, to, codec))
    else await this.#io.print(`${this.#verb} ${name}: ${stateText(from, codec)} -> ${stateText(to, codec)}`)
  }

  get hasSkipped(): boolean {
    return this.#counts.skipped > 0
  }

  async finish(isIncomplete: boolean): Promise<void> {
    const { restored, skipped, unchanged } = this.#counts
    const words = [`${this.#verb} ${count(restored, 'key')}`]
    if (skipped > 0) words.push(`skipped ${count(skipped, 'key')}`)
    if (unchanged > 0) words.push(`${count(unchanged, 'key has', 'keys have')} the old value already`)
    await this.#io.result({ ...this.#counts, dryRun: this.#args.dryRun, incomplete: isIncomplete }, words.join('; '))
    if (restored + skipped + unchanged === 0)
      this.#io.warn('no recorded change is selected; if you want to undo an earlier revert, give --since as a time')
  }
}
