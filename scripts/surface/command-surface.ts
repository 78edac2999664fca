/**
 * Lists what programs rely on in a `hearsay` command: verbs, operands, flags, exit codes, fields of its JSON output, and
 * HTTP routes. `npm run release:keep` saves the list of a release. Two lists can be compared field by field: the value
 * of each field is a type, or a text that only an incompatible change alters.
 */

import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Subprocess, type Transcript } from '../support/subprocess.ts'

/** A command that has started. */
interface StartedCommand {
  readonly stdout: Transcript
  readonly ended: Promise<{ readonly code: number | null; readonly stdout: string; readonly stderr: string }>
  /** Sends SIGINT. */
  stop(): void
}

type StartCommand = (argv: readonly string[], stdin: string) => StartedCommand

type Tree = { [name: string]: string | Tree }

export async function surfaceOf(start: StartCommand): Promise<Tree> {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'hearsay-surface-'))
  const help = await textOf(start, ['--help'])
  const verbs: Tree = {}
  for (const [, verb = ''] of help.matchAll(/^ {2}(?:hearsay )?(\w+) {2,}\S/gm))
    verbs[verb] = usageOf(await textOf(start, [verb, '--help']))
  const serve = (name: string, ...flags: string[]): StartedCommand =>
    start(['serve', '--json', '--log-level', 'silent', '--listen', '127.0.0.1:0', '--name', name, ...flags], '')
  const first = serve('a', '--data-dir', join(folder.path, 'a'))
  const ready = await lineOf(first)
  const second = serve('b', '--data-dir', join(folder.path, 'b'), '--seeds', urlIn(ready))
  try {
    const peer = urlIn(await lineOf(second))
    const outputs = await outputsOf(start, urlIn(ready), peer, folder.path)
    return { verbs, json: { serve: fieldsOf(ready), ...outputs }, routes: await routesOf(urlIn(ready)) }
  } finally {
    first.stop()
    second.stop()
    await Promise.all([first.ended, second.ended])
  }
}

async function textOf(start: StartCommand, argv: readonly string[]): Promise<string> {
  return (await start(argv, '').ended).stdout
}

async function lineOf({ stdout }: StartedCommand): Promise<string> {
  const [line] = await stdout.until(/^.*\n/)
  return line
}

function urlIn(ready: string): string {
  return (JSON.parse(ready) as { url: string }).url
}

/** The operands, and for each flag the kind of value or the allowed words. */
function usageOf(help: string): Tree {
  const [, operands = ''] = /^hearsay \S+ ?(.*)/.exec(help) ?? []
  const flags: Tree = {}
  // The row of a flag continues on the lines that are indented further.
  for (const [row, flag = ''] of help.matchAll(/^ {2}(?:-h, | {4})?(--[a-z-]+).*(?:\n {7}.*)*/gm)) {
    const words = valueWords(row.replace(/\s*\n\s*/g, ' '))
    flags[flag] = words.length === 1 ? (words[0] ?? '') : Object.fromEntries(words.map((word) => [word, '']))
  }
  return { operands, flags }
}

const VALUE_OF_TYPE: Readonly<Record<string, string>> = { boolean: '', number: 'N', string: 'X', array: 'X' }

/** The allowed words, or one word for the kind of value. Earlier commits write `--fsync always|never` and `--limit N`. */
function valueWords(row: string): readonly string[] {
  const [, choices] = /\[choices: ([^\]]*)\]/.exec(row) ?? []
  if (choices !== undefined) return JSON.parse(`[${choices}]`) as string[]
  const [, type] = /\[(boolean|number|string|array)\]/.exec(row) ?? []
  if (type !== undefined) return [VALUE_OF_TYPE[type] ?? '']
  const [, value = ''] = /--[a-z-]+(?: ([\w|]+))?/.exec(row) ?? []
  return value.split('|')
}

/** The exit code and the fields of each verb's JSON output. An error has its fields on standard error. */
async function outputsOf(start: StartCommand, url: string, peer: string, folder: string): Promise<Tree> {
  const outputs: Tree = {}
  const backup = join(folder, 'backup.log')
  const run = async (name: string, argv: readonly string[], stdin = ''): Promise<void> => {
    const command = start([...argv, '--json'], stdin)
    if (name === 'watch') await command.stdout.until(/\n/)
    if (name === 'watch') command.stop()
    const { code, stdout, stderr } = await command.ended
    outputs[name] = { code: String(code), ...fieldsOf(stdout || stderr) }
  }
  const to = ['--url', url]
  await run('put', ['put', 'a', 'text', '--ttl', '1h', '--ack', 'all', ...to])
  await run('get', ['get', 'a', ...to])
  await run('get of a missing key', ['get', 'none', ...to])
  await run('put over another version', ['put', 'a', 'text', '--if-version', 'none', ...to])
  await run('get without a node', ['get', 'a', '--timeout', '1', '--url', 'ws://127.0.0.1:1'])
  await run('watch', ['watch', ...to])
  await run('ls', ['ls', ...to])
  await run('export', ['export', ...to])
  await run('import', ['import', ...to], '{"key":"b","value":1}\n')
  await run('status', ['status', ...to])
  await run('members', ['members', ...to])
  await run('diff', ['diff', url, peer])
  await run('sync', ['sync', ...to])
  await run('clock', ['clock', 'reset', ...to])
  await run('backup', ['backup', url, backup])
  await run('restore', ['restore', backup, join(folder, 'restored')])
  await run('log inspect', ['log', 'inspect', join(folder, 'restored')])
  await run('log verify', ['log', 'verify', join(folder, 'restored')])
  await run('log repair', ['log', 'repair', join(folder, 'restored')])
  await run('forget of no member', ['forget', 'none', ...to])
  await run('del', ['del', 'a', ...to])
  await run('leave', ['leave', '--url', peer])
  return outputs
}

/** Fields that a node has only after some heartbeats. */
const LATER = /stalenessMs|stableTimeMs|roundTripMs|lowMs|lagEntries|lagMs|offsets?Ms/

/** The type of each field, by its path. Several lines and the items of an array count as one. */
function fieldsOf(json: string): Tree {
  const fields: Tree = {}
  const add = (path: string, value: unknown): void => {
    if (Array.isArray(value)) for (const item of value) add(`${path}[]`, item)
    else if (typeof value === 'object' && value !== null)
      for (const [name, item] of Object.entries(value)) add(path === '' ? name : `${path}.${name}`, item)
    else if (!LATER.test(path)) fields[path] = typeof value
  }
  for (const line of json.split('\n')) if (line !== '') add('', JSON.parse(line))
  return fields
}

async function routesOf(url: string): Promise<Tree> {
  const answers = ['/healthz', '/readyz', '/'].map(async (path) => {
    const answer = await fetch(new URL(path, url.replace('ws:', 'http:')))
    return [path, `${answer.status} ${answer.headers.get('content-type')}`]
  })
  return Object.fromEntries(await Promise.all(answers))
}

/** Starts the built command `main` in processes of its own. */
export function commandOf(main: string): StartCommand {
  return (argv, stdin) => {
    const { child, stdout, stderr, ended } = new Subprocess(process.execPath, [main, ...argv])
    child.stdin?.end(stdin)
    return {
      stdout,
      ended: ended.then(({ code }) => ({ code, stdout: stdout.text, stderr: stderr.text })),
      stop: () => child.kill('SIGINT'),
    }
  }
}
