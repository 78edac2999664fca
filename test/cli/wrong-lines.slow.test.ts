/**
 * Common mistakes on the command line, each with its exit code and its complete output. The output is an error and, in
 * most cases, a hint.
 */

import { expect, it } from 'vitest'
import { splitLine } from '../../src/cli/terminal/shell-words.ts'
import { run, startNode } from './command.ts'

type Wrong = readonly [line: string, code: number, error: string, hint?: string]

const help = (verb = ''): string => `\`hearsay ${verb === '' ? '' : `${verb} `}--help\` tells more`
const MEMBERS = '`hearsay members` lists all members and their links'
const KEY = 'a key has 1 to 1,024 bytes of UTF-8; in a script, check for an empty variable'
const USED = 'check that a node runs at this address; `hearsay serve` starts one, and --url selects another'

/** Node `a` of the cluster `hearsay` holds the keys `k`, and `odd`, whose value is no JSON. */
const TABLE: readonly Wrong[] = [
  ['exprot', 2, 'ERR_USAGE: no such verb: "exprot"; did you mean export?', help()],
  ['dbsize', 2, 'ERR_USAGE: no such verb: "dbsize"; did you mean ls --count?', help()],
  ['start', 2, 'ERR_USAGE: no such verb: "start"; did you mean serve?', help()],
  ['serve --port 1', 2, 'ERR_USAGE: no such flag: --port; did you mean --listen?', help('serve')],
  ['get k --port 1', 2, 'ERR_USAGE: no such flag: --port; did you mean --url?', help('get')],
  ['--verison', 2, 'ERR_USAGE: no such flag: --verison; did you mean --version?', help()],
  ['--nope', 2, 'ERR_USAGE: no such flag: --nope', help()],
  ['get', 2, 'ERR_USAGE: get needs KEY', help('get')],
  ['get a b', 2, 'ERR_USAGE: get takes KEY; unexpected argument "b"', help('get')],
  [
    'put k 1 --ttl 1h 30m',
    2,
    'ERR_USAGE: put takes KEY VALUE; unexpected argument "30m"; a duration or time with spaces needs quotes',
    help('put'),
  ],
  [
    'put --ttl 1h 30m k 1',
    2,
    'ERR_USAGE: put takes KEY VALUE; unexpected argument "1"; a duration or time with spaces needs quotes',
    help('put'),
  ],
  [
    'put k good day --ttl 1h',
    2,
    'ERR_USAGE: put takes KEY VALUE; unexpected argument "day"; a value with spaces needs quotes: put k "good day …"',
    help('put'),
  ],
  ['get nope', 1, 'no such key: "nope"'],
  [
    'get odd',
    2,
    'ERR_INVALID_VALUE: the stored bytes are not JSON; --codec string or bytes prints them',
    'set --codec to the format of the stored value: json, string, bytes or msgpack',
  ],
  ['get ""', 2, 'ERR_INVALID_KEY: a key cannot be empty', KEY],
  [
    'get k --url 127.0.0.1:1',
    3,
    'ERR_UNREACHABLE: ws://127.0.0.1:1: ECONNREFUSED: nothing listens there (connect 127.0.0.1:1)',
    USED,
  ],
  [
    'get k --url localhost',
    2,
    'ERR_INVALID_ARGUMENT: localhost is not an address such as ws://host:7070 or host:7070',
    help('get'),
  ],
  [
    'get k --cluster other',
    3,
    'ERR_WRONG_CLUSTER: URL: this node belongs to cluster hearsay, not other',
    'set --cluster to the name of the cluster, or omit it to accept any cluster',
  ],
  ['get k --timeout 0', 2, 'ERR_USAGE: --timeout must be a whole number, 1 or more, not "0"', help('get')],
  ['get k --codec xml', 2, 'ERR_USAGE: --codec must be one of json, string, bytes, msgpack', help('get')],
  ['get k --no-url', 2, 'ERR_USAGE: --url needs a value', help('get')],
  ['put k', 2, 'ERR_USAGE: put needs KEY VALUE', help('put')],
  ['log', 2, 'ERR_USAGE: log needs WHAT PATH; WHAT is inspect, verify or repair', help('log')],
  ['put k v --ttl 5', 2, 'ERR_USAGE: --ttl needs a unit (ms, s, m, h or d), as in 5s or 5ms, not "5"', help('put')],
  ['put k v --ack 0', 2, 'ERR_USAGE: --ack must be majority, all or a number from 1, not "0"', help('put')],
  [
    'put k v --ack 2 --timeout 2s',
    4,
    'ERR_NOT_ACKNOWLEDGED: the write took effect, but only 1 member confirmed it in time',
    'the write still spreads to the other members; `hearsay members` shows which are away; set a longer --timeout to wait for them',
  ],
  [
    'put k v --if-version none',
    1,
    'ERR_VERSION_CHANGED: the version of k is not the expected one',
    'the key has been written since; `hearsay get --json` shows its current version',
  ],
  [
    'put k v --if-version 3',
    2,
    'ERR_USAGE: --if-version must be {"time":…,"origin":"…"}, or none, not "3"',
    help('put'),
  ],
  [
    'put k @/nowhere',
    2,
    'ERR_INVALID_ARGUMENT: there is nothing at /nowhere; a value that begins with @ names a file; write @@ for a literal @',
    help('put'),
  ],
  ['set k', 2, 'ERR_USAGE: put needs KEY VALUE', help('put')],
  ['put k -v', 2, 'ERR_USAGE: no such flag: -v', `${help('put')}; put -- before arguments that begin with a dash`],
  ['put k -abc', 2, 'ERR_USAGE: no such flag: -a', `${help('put')}; put -- before arguments that begin with a dash`],
  ['del', 2, 'ERR_USAGE: del needs KEY…, or --prefix', help('del')],
  ['del a --prefix b', 2, 'ERR_USAGE: del takes keys or --prefix, not both', help('del')],
  ['del --prefix ""', 2, 'ERR_USAGE: --prefix is empty: that would delete everything', help('del')],
  ['del --prefix k', 2, 'ERR_USAGE: set --yes to delete 1 key that begins with "k" without a terminal', help('del')],
  ['ls --limit', 2, 'ERR_USAGE: --limit needs a value', help('ls')],
  ['ls --vals', 2, 'ERR_USAGE: no such flag: --vals; did you mean --values?', help('ls')],
  ['ls --gt a --gte b', 2, 'ERR_INVALID_ARGUMENT: a range takes one bound per side: gt or gte, lt or lte', help('ls')],
  ['ls --prefix p', 2, 'ERR_USAGE: no such flag: --prefix; PREFIX is an argument: hearsay ls [PREFIX]', help('ls')],
  ['watch k --prefix p', 2, 'ERR_INVALID_ARGUMENT: key cannot be combined with a prefix or bounds', help('watch')],
  ['import /nowhere', 2, 'ERR_INVALID_ARGUMENT: there is nothing at /nowhere', help('import')],
  ['import /', 2, 'ERR_INVALID_ARGUMENT: cannot read /: EISDIR: illegal operation on a directory', help('import')],
  [
    'export --out /nowhere/x',
    2,
    'ERR_INVALID_ARGUMENT: cannot write to /nowhere/x: ENOENT: no such file or directory',
    help('export'),
  ],
  ['status x', 2, 'ERR_USAGE: status takes no arguments; unexpected argument "x"', help('status')],
  ['diff', 2, 'ERR_USAGE: diff needs [URL_A] URL_B', help('diff')],
  ['sync n9', 1, 'ERR_NO_SUCH_MEMBER: there is no other member n9', MEMBERS],
  ['forget n9', 1, 'ERR_NO_SUCH_MEMBER: there is no other member n9', MEMBERS],
  [
    'forget a',
    5,
    'ERR_NOT_ALLOWED: a is the node that answers: take it out with `hearsay leave`, or stop it and run this command on another node',
  ],
  [
    'leave --url a:1,b:1',
    2,
    'ERR_INVALID_ARGUMENT: a:1,b:1 is not an address such as ws://host:7070 or host:7070',
    'set --url to one address, that of the node that leaves',
  ],
  ['clock now', 2, 'ERR_USAGE: clock takes the word reset, not "now"', help('clock')],
  ['log look ./x', 2, 'ERR_USAGE: log takes inspect, verify or repair, not "look"', help('log')],
  ['log verify /nowhere', 2, 'ERR_INVALID_ARGUMENT: there is nothing at /nowhere', help('log')],
  ['backup', 2, 'ERR_USAGE: backup needs [SOURCE] FILE', help('backup')],
  ['restore /nowhere d', 2, 'ERR_INVALID_ARGUMENT: there is nothing at /nowhere', help('restore')],
  ['completion fish', 2, 'ERR_USAGE: completion takes bash or zsh, not "fish"', help('completion')],
  ['bench scan', 2, 'ERR_USAGE: bench takes put or get, not "scan"', help('bench')],
  ['doctor --listen 7070', 2, 'ERR_INVALID_ARGUMENT: listen must be host:port, not "7070"', help('doctor')],
  ['serve --resp 6379', 2, 'ERR_INVALID_ARGUMENT: resp must be host:port, not "6379"', help('serve')],
  ['serve --fsync maybe', 2, 'ERR_USAGE: --fsync must be one of always, interval, never', help('serve')],
  ['serve --faults=perhaps', 2, 'ERR_USAGE: --faults must be true or false', help('serve')],
  [
    'serve --in-memory --listen HOST --log-level silent',
    1,
    'ERR_ADDRESS_IN_USE: Another program, or another node of this process, listens on HOST already.',
    'set --listen, or --resp, to another host:port; port 0 selects a free port',
  ],
  ['sim run --trace', 2, 'ERR_USAGE: --trace does not apply to run', help('sim')],
]

it('a wrong command line gets an error, a hint and the right exit code', async () => {
  const { url } = await startNode()
  const env = { HEARSAY_URL: url }
  await run(['put', 'k', '1'], { env })
  await run(['put', 'odd', '-', '--codec', 'bytes'], { env, stdin: Buffer.from([0xff]) })
  const host = url.replace('ws://', '')
  const outputs: unknown[] = []
  for (const [line] of TABLE) {
    const { code, stdout, stderr } = await run(splitLine(line.replace('HOST', host)).words, { env })
    expect(stdout, line).toBe('')
    const [error = '', ...hints] = stderr.trimEnd().replaceAll(url, 'URL').replaceAll(host, 'HOST').split('\n')
    outputs.push([line, code, error.replace('hearsay: ', ''), ...hints.map((hint) => hint.replace('  hint: ', ''))])
  }
  expect(outputs).toEqual(TABLE)
})
