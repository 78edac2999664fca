/** The summary of the report for a terminal, with the first faults and lost updates. */

import { escapeUnsafe } from '../../src/diagnosis/safe-text.ts'
import type { ConcurrentWrite, EventOf, RecordedLoss, Recording, VanishedWrite } from '../history/recording.ts'
import { type Answer, answersOf } from './page/board/answers.ts'
import { Board } from './page/board/board.ts'
import { clockWords, keyWords, roughSeconds, writeWords } from './page/board/words.ts'

const LISTED_FAULTS_MAX = 10
const LISTED_LOSSES_MAX = 3

export function textSummary(recording: Recording): readonly string[] {
  const board = new Board(recording)
  const { faults, writes, losses, agreement } = answersOf(board)
  return [
    answerLine(faults),
    ...listed(board.outcome.faults.map(faultLine), LISTED_FAULTS_MAX),
    answerLine(writes) + writesNote(board),
    answerLine(losses),
    ...listed(recording.lostUpdates.map(lossLine), LISTED_LOSSES_MAX),
    ...listed((recording.vanishedWrites ?? []).map(vanishedLine), LISTED_LOSSES_MAX),
    answerLine(agreement) + agreementNote(board),
  ]
}

function answerLine([headline, detail]: Answer): string {
  return `${headline}. ${detail.replaceAll('\n', '. ')}`
}

/** The last lines of a replay count acknowledged calls instead. */
function writesNote({ outcome }: Board): string {
  return outcome.writes.size === 0 ? '' : ' Counts each key of a batch, acknowledged or not.'
}

/** The last lines of a replay measure from the last write instead. */
function agreementNote({ outcome: { agreement, writes } }: Board): string {
  const lastWrite = [...writes].at(-1)
  if (agreement.kind !== 'again' || lastWrite === undefined || lastWrite.atMs <= agreement.atMs) return ''
  return ` Writes continued until ${roughSeconds(lastWrite.atMs)}.`
}

function listed(lines: readonly string[], max: number): readonly string[] {
  const shown = lines.slice(0, max).map((line) => `  ${escapeUnsafe(line)}`)
  return lines.length > max ? [...shown, `  and ${lines.length - max} more, which --report lists`] : shown
}

function faultLine({ atMs, untilMs, label }: EventOf<'fault'>): string {
  const duration = untilMs > atMs ? ` for ${roughSeconds(untilMs - atMs)}` : ''
  return `at ${roughSeconds(atMs)}${duration}: ${label}`
}

function vanishedLine({ keys, node, atMs }: VanishedWrite): string {
  return `${keys.map(keyWords).join(', ')}: vanished (acknowledged by ${node}, ${roughSeconds(atMs)})`
}

function lossLine(loss: RecordedLoss): string {
  const { key, lost, kept } = loss
  const why = clockWords(loss)
  const words = (write: ConcurrentWrite): string => `${writeWords(write)} (${write.node}, ${roughSeconds(write.atMs)})`
  return `${keyWords(key)}: lost ${words(lost)}, kept ${words(kept)}${why === undefined ? '' : `. ${why}`}`
}
