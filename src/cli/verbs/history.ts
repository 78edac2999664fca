/** `hearsay history`: lists or erases the recorded puts and deletes of keys. */

import { type ListedRevision, listRevisions, readGapReport } from '../../client/revision-list.ts'
import { nameOf } from '../../core/model/origin.ts'
import { moment } from '../../diagnosis/words.ts'
import { isSelected } from '../../undo/selection.ts'
import { defineVerb, type Verb } from '../command/verb.ts'
import type { VerbIo } from '../command/verb-io.ts'
import { CLIENT_FLAGS, clientOf } from '../connection/node-client.ts'
import { erase } from '../history/erasure.ts'
import { gapWarnings, HISTORY_HINTS } from '../history/gap-warnings.ts'
import { LeftOut } from '../history/left-out.ts'
import { SELECTION_FLAGS, selectionOf } from '../history/selection-flags.ts'
import { changeJson, stateText } from '../history/state-form.ts'
import { EXIT } from '../io/exit-codes.ts'
import { inGroups } from '../records/key-pages.ts'
import { YES_FLAG } from '../terminal/confirm.ts'
import { keyText } from '../terminal/key-form.ts'
import { headedTable, plain } from '../terminal/style.ts'
import { CODEC_FLAG, type CodecName } from '../terminal/value-form.ts'

const HEAD = ['TIME', 'KEY', 'BY', 'NODE', 'BEFORE', 'AFTER', 'NOTE']
/** This many revisions share the widths of their columns. */
const GROUP_SIZE = 500

type Revisions = AsyncIterable<ListedRevision>

export const history: Verb = defineVerb({
  name: 'history',
  summary: 'Show who changed keys, and what they held before.',
  details:
    'Lists the puts and deletes that the nodes have recorded under their historyPrefixes, in key order, and the newest change of each key first. BY is the name of the token, and - stands for no token or no value. A change is marked as lost if a concurrent write replaced it. The table shortens long values, and --json does not. Increments, changes of elements, touches and expiries are not recorded.\n\nThe command warns if the history of the selected period may be incomplete. It needs the right to read PREFIX.\n\n--erase deletes the selected revisions from all nodes, after a confirmation. It needs the right admin. Their bytes remain in backups, and in logs until the next checkpoint.',
  operands: [{ name: 'PREFIX', describe: 'only keys that begin with this', optional: true }],
  flags: {
    ...SELECTION_FLAGS,
    erase: { type: 'boolean', default: false, isTypedOnly: true, describe: 'delete these revisions from the history' },
    ...YES_FLAG,
    ...CODEC_FLAG,
    ...CLIENT_FLAGS,
  },
  hints: HISTORY_HINTS,
  examples: [
    ['hearsay history prices/ --since 1h', 'the changes of the last hour'],
    ['hearsay history --by ada --json', 'all changes with the token ada, one JSON object per line'],
    ['hearsay history config/password --erase', 'remove the old values of a secret'],
  ],
  run: async (args, [prefix = ''], io) => {
    const client = await clientOf(args, io)
    const report = await readGapReport(client, prefix)
    const selection = selectionOf(args, report.nowMs)
    if (args.erase) return erase(client, { prefix, selection, report }, args.yes, io)
    const leftOut = new LeftOut(selection)
    async function* selected(): Revisions {
      for await (const revision of leftOut.observe(listRevisions(client, prefix)))
        if (isSelected(selection, revision)) yield revision
    }
    if (args.json) for await (const revision of selected()) await io.stdout.line(jsonOf(revision, args.codec))
    else await printTable(selected(), args.codec, io)
    const slip = leftOut.warning(report.nowMs)
    if (slip !== undefined) io.warn(slip)
    // Revisions may have been dropped while the list was read.
    for (const warning of gapWarnings(await readGapReport(client, prefix), prefix, selection)) io.warn(warning)
    return EXIT.ok
  },
})

function jsonOf(revision: ListedRevision, codec: CodecName): string {
  const { key, atMs, version, by = null, before, after, isLost, isAgreed, isRevert } = revision
  const type = after.kind === 'absent' ? 'del' : 'put'
  const fields = {
    key,
    type,
    atMs,
    node: nameOf(version.origin),
    by,
    version,
    lost: isLost,
    agreed: isAgreed,
    revert: isRevert,
  }
  return changeJson(fields, before, after, codec)
}

async function printTable(revisions: Revisions, codec: CodecName, io: VerbIo): Promise<void> {
  async function* rows(): AsyncIterable<readonly string[]> {
    for await (const { atMs, key, by = '-', version, before, after, isLost, isRevert } of revisions) {
      const notes = [...(isRevert ? ['revert'] : []), ...(isLost ? ['lost'] : [])]
      const states = [stateText(before, codec), stateText(after, codec)]
      yield [
        moment(atMs),
        keyText(key, io.stdout.isTerminal),
        plain(by),
        nameOf(version.origin),
        ...states,
        notes.join(', '),
      ]
    }
  }
  let hasHead = false
  for await (const group of inGroups(rows(), GROUP_SIZE)) {
    await io.stdout.line(
      headedTable([HEAD, ...group], io.paint)
        .slice(Number(hasHead))
        .join('\n'),
    )
    hasHead = true
  }
  if (!hasHead) io.tell('no recorded changes')
}
