/** The checks of flags and variables that precede every verb. No verb runs here. */

import { describe, expect, it } from 'vitest'
import { parseCommandLine } from '../../../src/cli/command/command-line.ts'
import { resolveFlags } from '../../../src/cli/command/flags.ts'
import { inputWarnings } from '../../../src/cli/command/input-warnings.ts'
import { unknownVariables } from '../../../src/cli/command/unknown-variables.ts'
import { checkUnreadVariables } from '../../../src/cli/command/unread-variables.ts'
import { VARIABLE_POLICIES } from '../../../src/cli/command/variable-policy.ts'
import { VERBS } from '../command.ts'

/** `text` begins with variables without their `HEARSAY_`, as in `TTL=1h put k v`. */
async function warningsOf(text: string): Promise<readonly string[]> {
  const words = text.split(' ')
  const verbAt = words.findIndex((word) => !word.includes('='))
  const env = Object.fromEntries(words.slice(0, verbAt).map((word) => `HEARSAY_${word}`.split('=')))
  const argv = words.slice(verbAt).map((word) => (word === "''" ? '' : word))
  const line = await parseCommandLine(VERBS, argv)
  if (line.kind !== 'run') throw new Error(`no command: ${text}`)
  const call = { ...line, args: resolveFlags(line.verb.flags, line.given, env), env, isAtPrompt: false }
  return [...checkUnreadVariables(call), ...inputWarnings(call), ...unknownVariables(VERBS, line.verb, env)]
}

it('every verb has a policy for the variables that it does not read', () => {
  expect(Object.keys(VARIABLE_POLICIES).sort()).toEqual(VERBS.map(({ name }) => name).sort())
})

describe('a command', () => {
  const destructive = [
    'put k v',
    'del k',
    'del --prefix a',
    'touch k',
    'field k f v',
    'score k m 1',
    'drop k m',
    'import',
    'revert a',
    'history --erase',
    'leave',
    'forget n',
    'voters set n --again',
    'log repair d',
    'clock reset',
    'revoke n',
    'demo --fresh',
    'backup f --force',
  ]

  it.each([
    ...destructive.map((line) => `DRY_RUN=1 ${line}`),
    'DRYRUN=yes import',
    'MISSING_ONLY=1 import',
    'IF_VERSION=none import',
    'DRY_RUN=1 export --out keys',
    'MISSING_ONLY=1 put k v',
    'BY=ada revert a --since 1h',
    'BY=0 history --erase',
    'UNTIL=1h revert a --since 2h',
    'SINCE=1h history a --erase',
    'PREFIX=a history --erase',
    "PREFIX=a revert ''",
    'LT=a/5 del --prefix a/',
    'IF_VERSION={} drop k m',
  ])('is refused: %s', async (line) => {
    await expect(warningsOf(line)).rejects.toThrow(`HEARSAY_${line.split('=')[0]}, so nothing was changed`)
  })

  it.each([
    ['ACK=all import', 'import does not read HEARSAY_ACK'],
    ['TTL=1h field k f v', 'HEARSAY_TTL'],
    ['TTL=1h serve', 'HEARSAY_TTL'],
    ['TOKEN=t serve', 'HEARSAY_TOKEN'],
    ['PREFIX=a put k v', 'HEARSAY_PREFIX'],
    ['PREFIX=a export', 'pass the argument PREFIX'],
    ['LT=b/5 del --prefix a/', 'HEARSAY_LT'],
    ['IF_VERSION=none drop k m', 'HEARSAY_IF_VERSION'],
    ['BY=ada history', 'pass --by'],
    ['BY=ada revert a --dry-run', 'pass --by'],
    ['READ=a token --admin', 'pass --read'],
    ['NODES=5 local run', 'pass --nodes'],
    ['DRYRUN=1 get k', '--dry-run exists only as a flag'],
    ['URL= del k', 'HEARSAY_URL is empty'],
    ['URL= leave', 'HEARSAY_URL is empty'],
    ['IF_VERSION= put k v', 'unconditional'],
    ["serve --resp-prefix ''", 'all programs'],
    ["del k --cluster ''", 'any cluster'],
    ["import --prefix ''", '--prefix is empty'],
    ["token --write '' --write a/", 'write all keys'],
    ['EVICT_PREFIXES=c/Smith,J/ serve', '"c/Smith" and "J/"'],
    ['del --prefix a --prefix b', 'only the last'],
    ['history --by a --by b', 'only the last'],
    ['token --read a/*,b/', 'omit the *, as in "a/"'],
    ['watch --prefix a/*', 'not a pattern'],
    ['revert *', 'give the text with which the keys begin'],
    ['ls --values --null', '--values has no effect with --null'],
    ['status --all --verbose', '--verbose has no effect'],
  ])('gets one warning: %s', async (line, words) => {
    expect(await warningsOf(line)).toEqual([expect.stringContaining(words)])
  })

  it.each([
    'DRY_RUN=0 import',
    'DRY_RUN= del k',
    'DRY_RUN=1 import --dry-run',
    'DRY_RUN=1 import --no-dry-run',
    'DRY_RUN=1 log verify d',
    'DRY_RUN=1 TTL=1h ACK=all get k',
    'TTL=1h LT=k del k',
    'SINCE=1d revert a --since 1h',
    'PREFIX=a history b --erase',
    'NAME=n1 DATA_DIR=d TIMEOUT=5s elect job true',
    'URL= get k --url a:1',
    'SECRET=s TOKEN=t del k',
    'token --write a/,b: --read motd',
    'get k --timeout 1s --timeout 2s',
  ])('gets no warning: %s', async (line) => {
    expect(await warningsOf(line)).toEqual([])
  })
})
