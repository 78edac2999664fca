/** Formats what a key held before or after a change. */

import { hasContent, type KeyState } from '../../core/history/revision.ts'
import { kindWords } from '../../undo/key-states.ts'
import { fitText } from '../terminal/style.ts'
import { type CodecName, jsonMember, toLine } from '../terminal/value-form.ts'

const VALUE_COLUMNS_MAX = 40

export function stateText(state: KeyState, codec: CodecName): string {
  if (state.kind === 'absent') return '-'
  if (!hasContent(state)) return `(${kindWords(state)})`
  return fitText(toLine(codecOf(state, codec), state.value), VALUE_COLUMNS_MAX)
}

/** JSON with `fields`, and the states as `before` and `after`. Values are copied verbatim, so long numbers stay exact. */
export function changeJson(fields: object, before: KeyState, after: KeyState, codec: CodecName): string {
  return `${JSON.stringify(fields).slice(0, -1)},"before":${stateJson(before, codec)},"after":${stateJson(after, codec)}}`
}

function stateJson(state: KeyState, codec: CodecName): string {
  const { kind, value, expiresAt } = state
  if (kind === 'absent') return 'null'
  const members = [hasContent(state) ? jsonMember(codecOf(state, codec), value) : '"omitted":true']
  if (kind !== 'plain' && kind !== 'large') members.push(`"type":"${kind}"`)
  if (expiresAt !== undefined) members.push(`"expiresAt":${expiresAt}`)
  return `{${members.join(',')}}`
}

function codecOf({ kind }: KeyState, codec: CodecName): CodecName {
  return kind === 'counter' ? 'json' : codec
}
