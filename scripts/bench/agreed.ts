/**
 * Measures agreed calls at three nodes with disks, and transactions and linearizable reads at three members of etcd. Each
 * caller has a connection of its own, and the callers are spread over the three. An update reads at its own node, and
 * then writes on the condition that the key has not changed, until that holds.
 */

import { join } from 'node:path'
import { connect } from 'hearsay/client'
import type { Scope } from '../support/scope.ts'
import { etcdVersion, startEtcd } from './etcd.ts'
import { EtcdClient, type EtcdEntry } from './etcd-client.ts'
import { childNode } from './remote-node.ts'
import { type Bench, callsPerSecond, duel, figuresOf, peerOf, quantile, type Row, type Turns } from './rounds.ts'

const NODES = 3
const CALLERS = 64
const BUDGET_SHARE = 0.3
/** One of many writers of a key may wait long for its turn. */
const TIMEOUT_MS = 60_000
const GOAL = { ratioAtLeast: 1 }

/** The connection of one caller, to hearsay or to etcd. Values are numbers. */
interface Caller {
  create(key: string): Promise<unknown>
  read(key: string): Promise<unknown>
  update(key: string): Promise<unknown>
}

/** `at`: the number of the caller. */
type Call = (caller: Caller, at: number) => Promise<unknown>

let created = 0
const create: Call = (caller) => caller.create(`new${created++}`)
const updateOwn: Call = (caller, at) => caller.update(`own${at}`)
const readOwn: Call = (caller, at) => caller.read(`own${at}`)

const ALONE: readonly (readonly [what: string, Call])[] = [
  ['put if absent', create],
  ['update', updateOwn],
  ['read', readOwn],
]
const TOGETHER: readonly (readonly [what: string, Call])[] = [
  ['put if absent, new keys', create],
  [`update, ${CALLERS} keys`, updateOwn],
  [`read, ${CALLERS} keys`, readOwn],
  ['update, one key', (caller) => caller.update('shared')],
  ['read, one key', (caller) => caller.read('shared')],
]

export const agreed: Bench = {
  name: 'agreed',
  about: `agreed puts, updates and reads at three nodes, by one caller and by ${CALLERS}; peer: etcd`,
  async run(options, scope) {
    const folder = scope.folder('bench', options.dir)
    const ours = callersAt(await startNodes(scope, folder), (url) => hearsayCaller(scope, url))
    const version = etcdVersion()
    const members = version === undefined ? undefined : await startEtcd(scope, folder, NODES)
    const theirs = members && callersAt(members, (url) => etcdCaller(scope, url))
    for (const callers of [ours, theirs ?? []]) await Promise.all(callers.map(updateOwn))
    const compare = <T>(round: (callers: readonly Caller[]) => Promise<T>): Promise<Turns<T>> =>
      duel({
        rounds: options.rounds,
        budgetMs: BUDGET_SHARE * options.budgetMs,
        warmUp: true,
        ours: () => round(ours),
        bare: theirs && (() => round(theirs)),
      })
    const peer = { goal: GOAL, ...peerOf('etcd', version) }
    const rows: Row[] = []
    for (const [what, call] of TOGETHER) {
      const turns = await compare((callers) =>
        callsPerSecond(CALLERS, options['round-ms'], (at) => call(callers[at] as Caller, at)),
      )
      rows.push({ what: `${CALLERS} callers: ${what}`, unit: 'calls/s', ...turns, ...peer })
    }
    // These come last, when V8 has compiled the paths of the calls.
    for (const [what, call] of ALONE) {
      const turns = await compare((callers) => durationsOf(callers, call, options['round-ms']))
      for (const [name, part] of Object.entries({ median: 0.5, p99: 0.99 })) {
        const figures = figuresOf(turns, (durations) => quantile(durations, part))
        rows.push({ what: `one caller: ${what}, ${name}`, unit: 'ms', ...figures, ...peer })
      }
    }
    return rows
  },
}

async function startNodes(scope: Scope, folder: string): Promise<readonly string[]> {
  const names = Array.from({ length: NODES }, (_, at) => `n${at}`)
  const urls: string[] = []
  for (const name of names) {
    const place = { dataDir: join(folder, name), seeds: urls.slice(0, 1) }
    urls.push((await childNode(scope, name).ask('open', name, place)).url)
  }
  await scope.keep(connect(urls)).admin.setVoters(names)
  return urls
}

function callersAt(urls: readonly string[], open: (url: string) => Caller): readonly Caller[] {
  return Array.from({ length: CALLERS }, (_, at) => open(urls[at % urls.length] ?? ''))
}

function hearsayCaller(scope: Scope, url: string): Caller {
  const client = scope.keep(connect<number>(url, { discover: false }))
  return {
    create: (key) => client.put(key, 1, { ifVersion: null, agree: true }),
    read: (key) => client.get(key, { agree: true }),
    update: (key) => client.update(key, (count = 0) => count + 1, { timeout: TIMEOUT_MS }),
  }
}

function etcdCaller(scope: Scope, url: string): Caller {
  const client = scope.keep(new EtcdClient(url))
  return {
    async create(key) {
      if ((await client.putIf(key, '1', 0)) !== undefined) throw new Error(`etcd has ${key} already`)
    },
    read: (key) => client.get(key),
    async update(key) {
      let entry: EtcdEntry | undefined = await client.get(key, true)
      while (entry !== undefined) entry = await client.putIf(key, String(Number(entry.value) + 1), entry.revision)
    },
  }
}

/** Makes one call after the other for this time, at each node in turn: the leader of etcd is quicker than the others. */
async function durationsOf(callers: readonly Caller[], call: Call, ms: number): Promise<readonly number[]> {
  const durations: number[] = []
  await callsPerSecond(1, ms, async () => {
    const at = durations.length % NODES
    const beganMs = performance.now()
    await call(callers[at] as Caller, at)
    durations.push(performance.now() - beganMs)
  })
  return durations
}
