/** The verbs for operators send the right request to the node, and show its answer. */

import { beforeEach, describe, expect, it } from 'vitest'
import { HearsayError } from '../../src/core/errors.ts'
import type { ConflictReport, StatusReport } from '../../src/core/protocol/report.ts'
import { memberReport, PEER_ORIGIN } from '../support/peer.ts'
import { PROGRAM, spawnOnTerminal } from '../support/programs.ts'
import type { StandaloneHost } from '../support/standalone-host.ts'
import { itNeeds } from '../support/system.ts'
import { ends, prints, run } from './command.ts'
import { startStandaloneNode } from './standalone-node.ts'

const MEMBER = memberReport({
  name: 'n2',
  status: 'dead',
  statusForMs: 30_000,
  address: 'ws://n2:7070',
  origin: 'n2/1/0/aaaaaaaaaa',
  silentMs: 60_000,
})
const LINKED = ['n2', 'n3'].map((name) => ({ ...MEMBER, name, linked: true }))

const side = {
  kind: 'live',
  origin: PEER_ORIGIN,
  time: 1,
  writtenMs: 0,
  size: 3,
  value: undefined,
  expiresAt: null,
} as const
const CONFLICT: ConflictReport = {
  key: 'carts/7',
  lost: { ...side, node: 'n1', value: Buffer.from('"a"').toString('base64') },
  kept: { ...side, node: 'n2' },
  gapMs: 420,
  foundMs: Date.UTC(2026, 1, 3),
}

let host: StandaloneHost
let url: string

beforeEach(async () => {
  ;({ host, url } = await startStandaloneNode())
})

describe('sync', () => {
  it('prints a line for each linked peer, or for the named one', async () => {
    host.peers = [...LINKED, { ...MEMBER, name: 'n4' }]
    const words = 'pulled 1, differed 2, taken 1, removed 1, 3,000 bytes'
    expect(await run(['sync', '--url', url])).toEqual(prints(`n2  ${words}\nn3  ${words}\n`))
    const { stdout } = await run(['sync', 'n4', '--json', '--url', url])
    expect(JSON.parse(stdout)).toEqual({ peer: 'n4', pulled: 1, differed: 2, taken: 1, removed: 1, bytes: 3_000 })
  })

  it('continues after a failed peer, and names it', async () => {
    host.peers = LINKED
    host.commandError = new HearsayError('ERR_TIMEOUT', 'no answer')
    const { code, stdout, stderr } = await run(['sync', '--url', url])
    expect(code).toBe(4)
    expect(stdout).toBe('')
    expect(stderr).toMatch(/ERR_TIMEOUT: n2: no answer[\s\S]*ERR_TIMEOUT: n3: no answer/)
  })

  it('exits with 1 if the node has no linked peer', async () => {
    expect(await run(['sync', '--url', url])).toEqual(ends(1, 'ERR_NO_SUCH_MEMBER'))
  })
})

describe('events', () => {
  it('prints what the nodes remember, and JSON with --json', async () => {
    const event = {
      atMs: 0,
      level: 'warn',
      text: 'A member is dead',
      about: { member: 'n2' },
      times: 3,
      latestMs: 9,
    } as const
    host.history = (withinMs) => ({ events: withinMs > 60_000 ? [event] : [], samples: [] })
    const { stdout } = await run(['events', '--url', url])
    expect(stdout.split('\n')[1]).toMatch(
      /^1970-01-01 00:00:00.009 UTC +n1 +A member is dead: n2 \(3 times since 1970-01-01 00:00:00.000 UTC\)$/,
    )
    const asJson = await run(['events', '--json', '--url', url])
    expect(JSON.parse(asJson.stdout)).toEqual({ ...event, about: 'n2', isLoss: false, nodes: ['n1'] })
    expect(await run(['events', '--since', '1m', '--url', url])).toMatchObject({
      code: 0,
      stdout: 'nothing happened\n',
    })
    expect(await run(['events', '--since', '5', '--url', url])).toMatchObject({ code: 2 })
  })
})

it.each([
  ['forget n2 n3', ['forget n2', 'forget n3']],
  ['sync', ['sync n2', 'sync n3']],
])('%s reaches every member although its reader has gone', async (line, commands) => {
  host.peers = ['n2', 'n3'].map((name) => ({ ...MEMBER, name, linked: true }))
  const outputFails = Object.assign(new Error('write EPIPE'), { code: 'EPIPE' })
  expect(await run([...line.split(' '), '--url', url], { outputFails })).toMatchObject({ code: 0 })
  expect(host.commands).toEqual(commands)
})

describe('forget', () => {
  it.each(['dead', 'left'] as const)('forgets a member that is %s', async (status) => {
    host.peers = [{ ...MEMBER, status }]
    const text = 'forgot n2, run n2/1/0/aaaaaaaaaa\n'
    expect(await run(['forget', 'n2', '--url', url])).toEqual(prints(text))
    const { stdout } = await run(['forget', 'n2', '--json', '--url', url])
    expect(JSON.parse(stdout)).toEqual({ forgot: 'n2', origin: MEMBER.origin })
    expect(host.commands).toEqual(['forget n2', 'forget n2'])
  })

  it('forgets several members, or none if one of them may be running', async () => {
    host.peers = [MEMBER, { ...MEMBER, name: 'n3' }, { ...MEMBER, name: 'n4', status: 'alive' }]
    expect(await run(['forget', 'n2', 'n4', '--url', url])).toMatchObject({ code: 5 })
    expect(await run(['forget', 'n2', 'n3', '--url', url])).toMatchObject({ code: 0 })
    expect(host.commands).toEqual(['forget n2', 'forget n3'])
  })

  it('requires --force for a member that may be running, and never forgets the connected node', async () => {
    host.peers = [{ ...MEMBER, status: 'suspect' }]
    const refused = { code: 5, stderr: expect.stringContaining('ERR_NOT_ALLOWED: n2 is suspect') }
    expect(await run(['forget', 'n2', '--url', url])).toMatchObject(refused)
    expect(await run(['forget', 'n1', '--force', '--url', url])).toMatchObject({ code: 5 })
    expect(await run(['forget', 'n 9', '--url', url])).toMatchObject({ code: 2 })
    expect(host.commands).toEqual([])
    expect(await run(['forget', 'n2', '--force', '--url', url])).toMatchObject({ code: 0 })
    expect(host.commands).toEqual(['forget n2'])
  })
})

describe('conflicts', () => {
  it('lists lost updates with the writes that replaced them', async () => {
    const all: ConflictReport[] = [CONFLICT, { ...CONFLICT, key: 'x', kept: { ...CONFLICT.kept, kind: 'tombstone' } }]
    host.reads.conflicts = (prefix, limit) => all.filter(({ key }) => key.startsWith(prefix)).slice(0, limit)
    const { code, stdout } = await run(['conflicts', '--url', url])
    expect(code).toBe(0)
    const [head, first, second] = stdout.split('\n')
    expect(head).toMatch(/^FOUND +KEY +LOST +BY +KEPT +BY +LATER BY +WRITTEN +NOTE$/)
    expect(first).toMatch(
      /^2026-02-03 00:00:00.000 UTC +carts\/7 +"a" +n1 +3 bytes +n2 +420 ms +1970-01-01 00:00:00.000 UTC$/,
    )
    expect(second).toMatch(/ x +"a" +n1 +a delete +n2 +420 ms +1970-01-01 00:00:00.000 UTC$/)
    const asJson = await run(['conflicts', 'carts/', '--limit', '1', '--json', '--url', url])
    expect(JSON.parse(asJson.stdout)).toEqual(JSON.parse(JSON.stringify(CONFLICT)))
    const none = await run(['conflicts', 'other/', '--url', url])
    expect(none).toEqual(prints('no lost updates since the node started, and none in its log\n'))
  })
})

describe('clock', () => {
  it('resets the clock of the node, and requires the word reset', async () => {
    expect(await run(['clock', 'set', '--url', url])).toMatchObject({ code: 2 })
    expect(host.commands).toEqual([])
    expect(await run(['clock', 'reset', '--url', url])).toMatchObject({ code: 0, stdout: 'reset the clock of n1\n' })
    expect(JSON.parse((await run(['clock', 'reset', '--json', '--url', url])).stdout)).toEqual({ reset: 'n1' })
    expect(host.commands).toEqual(['resetClock', 'resetClock'])
  })
})

describe('leave', () => {
  it('removes the node at the given address, and accepts only one address', async () => {
    const text = `n1 has left the cluster, run ${host.status().origin}\n`
    expect(await run(['leave', '--url', url])).toEqual(prints(text))
    const { stdout } = await run(['leave', '--json', '--url', url])
    expect(JSON.parse(stdout)).toEqual({ left: 'n1', origin: host.status().origin })
    expect(host.commands).toEqual(['leave', 'leave'])
    const env = { HEARSAY_URL: `${url},ws://127.0.0.1:1` }
    expect(await run(['leave'], { env })).toMatchObject({ code: 2 })
    expect(host.commands).toHaveLength(2)
  })

  const quorum = { exists: true, available: ['n1'], failuresTolerated: 0, isSelfNamed: false }

  it.each([
    ['a fixed voter', { voters: ['n1'], quorum }, /^hearsay: n1 is a fixed voter.*\n$/],
    ['an automatic voter', { voters: ['n1'], quorum: { ...quorum, isSelfNamed: true } }, /^$/],
    ['a member beside fixed voters', { voters: ['n2'], quorum }, /^$/],
  ])('succeeds, and warns only if the cluster becomes fragile: %s', async (_, status, warning) => {
    host.pretend(status)
    expect(await run(['leave', '--url', url])).toMatchObject({ code: 0, stderr: expect.stringMatching(warning) })
  })

  it('refuses the last data folder, also for a node that would leave', async () => {
    host.pretend({ hasLastDataDir: true })
    expect(await run(['leave', '--url', url])).toMatchObject({ code: 5, stderr: expect.stringContaining('last copy') })
    expect(host.commands).toEqual([])
  })

  it('advises forgetting a node with a failed disk at another address', async () => {
    host.commandError = new HearsayError('ERR_DISK_FAILED', 'it cannot')
    expect((await run(['leave', '--url', url])).stderr).toContain('`hearsay forget NAME --url OTHER_NODE`')
  })

  it('indicates by its exit code why the node could not leave', async () => {
    for (const [error, code] of [
      ['ERR_UNREACHABLE', 3],
      ['ERR_TIMEOUT', 4],
      ['ERR_NOT_READY', 4],
    ] as const) {
      host.commandError = new HearsayError(error, 'it cannot')
      expect(await run(['leave', '--url', url])).toMatchObject({ code, stderr: expect.stringContaining('hint: ') })
    }
    host.commandError = undefined
    host.holdAnswers = true
    const unknown = await run(['leave', '--timeout', '500', '--url', url])
    expect(unknown).toEqual(ends(4, '`hearsay members` at another node'))
  })
})

describe('voters set', () => {
  const alive = LINKED.map((member) => ({ ...member, status: 'alive' as const }))

  it.each([
    ['a dead member', [MEMBER], {}, [], true],
    ['members whose links have just broken', alive.map((member) => ({ ...member, linked: false })), {}, [], true],
    ['silent seeds', [], { silentSeeds: ['n2:7070', 'n3:7070'] }, [], true],
    ['voters that it replaces', [MEMBER], { voters: ['n2'] }, ['--again'], true],
    ['voters that it keeps', [MEMBER], { voters: ['n1'] }, [], false],
    ['a majority', alive, { silentSeeds: ['n4:7070'] }, [], false],
  ])('succeeds, and warns only of a second set on a minority: %s', async (_, peers, status, flags, warns) => {
    host.peers = peers
    host.pretend(status)
    const { code, stderr } = await run(['voters', 'set', 'n1', ...flags, '--json', '--url', url])
    expect(code).toBe(0)
    expect(/minority.*second set of voters/.test(stderr)).toBe(warns)
  })
})

describe('a step that cannot be undone', () => {
  it.each([
    ['leave', 'take n1 out of the cluster for good'],
    ['forget n2', 'forget n2, which is dead, for good'],
    ['clock reset', 'reset the clock of n1 to the current time'],
    ['revoke shop', 'end all present tokens of shop and of the names below it'],
    ['voters set a --again', 'give up the former voters, with all leases and the state saved under them'],
  ])('is confirmed on a terminal: %s', async (line, question) => {
    host.peers = [
      MEMBER,
      ...['n3', 'n4'].map((name) => memberReport({ ...MEMBER, name, status: 'alive', linked: true })),
    ]
    host.pretend({ voters: ['a'] })
    const options = { terminal: true, env: { NO_COLOR: '1' } }
    const argv = [...line.split(' '), '--url', url]
    expect(await run(argv, { ...options, stdin: 'n\n' })).toEqual({
      code: 1,
      stdout: '',
      stderr: `${question}? [y/N] `,
    })
    expect(host.commands).toEqual([])
    expect(host.status().keys).toBe(0)
    const agreed = [await run(argv, { ...options, stdin: 'y\n' }), await run([...argv, '--yes'], options)]
    expect(agreed.map(({ stderr }) => stderr.includes('[y/N]'))).toEqual([true, false])
    expect(agreed.map(({ code }) => code)).toEqual([0, 0])
  })

  itNeeds('terminal')('needs --yes in the background of a terminal, where a question would stop it', async () => {
    const command = `timeout 30 ${process.execPath} ${PROGRAM} revoke shop --url ${url}`
    const { stdout } = spawnOnTerminal(`${command}; echo "code $?"; ${command} --yes; echo "then $?"`, {})
    const [text] = await stdout.until(/[\s\S]*then \d+/)
    expect(text).toMatch(/set --yes to end all present tokens of shop .*code 2.*then 0/s)
    expect(text).not.toContain('[y/N]')
  })

  it('is not suggested for a mistyped verb', async () => {
    const suggested = async (verb: string): Promise<string | undefined> =>
      /did you mean (.*)\?/.exec((await run([verb, 'x'])).stderr)?.[1]
    for (const typo of ['leav', 'forgt', 'revoek', 'clok', 'dell']) expect(await suggested(typo)).toBeUndefined()
    for (const word of ['lead', 'LOCK', 'leases', 'mutex']) expect(await suggested(word)).toBe('elect')
  })
})

describe('a node that reads its log', () => {
  it('shows its progress, and refuses other requests with ERR_NOT_READY', async () => {
    host.pretend({ state: 'recovering', recovery: { bytes: 3_500, bytesAll: 10_000 } })
    host.notReady = new HearsayError('ERR_NOT_READY', 'the node is reading its log: 35 % of 10 kB')
    const { code, stdout } = await run(['status', '--verbose', '--url', url])
    expect(code).toBe(0)
    expect(stdout).toMatch(/^state +reading its log, 35 % of 10,000 bytes; answers only `hearsay status` until then$/m)
    expect(stdout).not.toContain('fingerprint')
    expect(await run(['status', '--all', '--url', url])).toEqual(
      prints(expect.stringMatching(/^state +reading its log, 35 %/m)),
    )
    expect(JSON.parse((await run(['status', '--json', '--url', url])).stdout)).toMatchObject({ state: 'recovering' })
    const other = await run(['get', 'k', '--url', url])
    expect(other.code).toBe(4)
    expect(other.stderr).toMatch(
      /^hearsay: ERR_NOT_READY: .*reading its log: 35 % of 10 kB\n {2}hint: `hearsay status`/,
    )
  })
})

describe('status and members', () => {
  it('show clocks, lost updates, and the members that tombstones wait for', async () => {
    const names = ['n2', 'n3', 'n4', 'n5', 'n6', 'n7']
    host.pretend({
      tombstones: 1_234,
      tombstonesAwait: names,
      salvage: { entries: 12, awaits: ['n2'] },
      floorMs: Date.UTC(2026, 0, 2),
      conflicts: 2,
      clock: 'ahead',
      offsetsMs: Object.fromEntries([3, -61_000, -1, ...Array(17).fill(0)].map((ms, i) => [`n${i + 2}`, ms])),
      stableTimeMs: Date.UTC(2026, 0, 2),
      stalenessMs: 1_234,
    })
    const text = (await run(['status', '--verbose', '--url', url])).stdout
    expect(text).toMatch(/^tombstones +1,234, waiting for n2, n3, n4, n5, n6 and 1 more$/m)
    expect(text).toMatch(
      /^salvage +12 entries salvaged from a damaged log, not shown yet; waiting for n2 to learn of later deletes$/m,
    )
    expect(text).toMatch(/^floor +2026-01-02 00:00:00.000 UTC$/m)
    expect(text).toMatch(/^staleness +at most 1.2 s$/m)
    expect(text).toMatch(/^state +refuses writes: its timestamps are ahead of most members' clocks$/m)
    expect(text).toMatch(
      /^clock +its clock is right again, so run: `hearsay clock reset --url \S+`; n3 −1 min, n2 \+3 ms, n4 −1 ms, n5 \+0 ms, .*, n9 \+0 ms, and 12 more$/m,
    )
    expect(text).toMatch(/^conflicts +2 lost updates; `hearsay conflicts` lists them$/m)
  })

  it.each<[Partial<StatusReport>, RegExp]>([
    [{ offsetsMs: { n2: 3, n3: -1 } }, /^clock +ok; n2 \+3 ms, n3 −1 ms$/m],
    [{ clock: 'ok' }, /^state +ok$/m],
    [{ disk: 'full' }, /^state +the disk is full: refuses writes until 1 MiB is free, and also deletes once /m],
    [{ state: 'read-only', disk: 'failed' }, /^state +read-only because its disk has failed: /m],
  ])('show a node with %j, and no salvage', async (fields, line) => {
    host.pretend(fields)
    const { stdout } = await run(['status', '--verbose', '--url', url])
    expect(stdout).toMatch(line)
    expect(stdout).not.toMatch(/^salvage/m)
  })

  it('show the zone of the node, its traffic, and the members that the stable time waits for', async () => {
    const bytes = { peerBytesSent: 1_200_000, peerBytesReceived: 900, farBytesSent: 400, farBytesReceived: 100 }
    host.pretend({
      zone: 'eu',
      members: { alive: 3, suspect: 0, dead: 1, left: 1 },
      stableTimeMs: Date.UTC(2026, 0, 2),
      stableTimeAwaits: ['n4'],
      stalenessMs: undefined,
      counters: bytes,
    })
    const text = (await run(['status', '--verbose', '--url', url])).stdout
    expect(text).toMatch(/^zone +eu$/m)
    expect(text).toMatch(/^members +3 alive, 1 dead, 1 stopped$/m)
    expect(text).toMatch(/^traffic +1,200,000 bytes sent to peers, 900 received; 500 bytes of this with other zones$/m)
    expect(text).toMatch(/^stable time +2026-01-02 00:00:00.000 UTC, waiting for n4$/m)
    expect(text).toMatch(/^staleness +unknown, waiting for n4$/m)
    expect(text).not.toContain('BytesSent')
  })

  it('show each member with its response time and lag, within 120 columns', async () => {
    const linked = { status: 'alive', linked: true, wireVersion: 3, roundTripMs: 0.42, offsetMs: -90_000 } as const
    host.peers = [
      { ...MEMBER, ...linked, zone: 'eu-west-1', address: 'ws://192.168.100.100:7070', lagEntries: 0, lagMs: 0 },
      { ...MEMBER, name: 'n3', lagEntries: 10_000, lagMs: 59_900, incarnation: 2 },
      { ...MEMBER, ...linked, name: 'n4', roundTripMs: undefined, offsetMs: undefined, lagEntries: 1_204, lagMs: 320 },
    ]
    const lines = (await run(['members', '--url', url])).stdout.split('\n')
    expect(Math.max(...lines.map((line) => line.length))).toBeLessThanOrEqual(120)
    expect(lines[2]).toMatch(/^n2 +alive +30.0 s +0 +eu-west-1 +ws:\S+ +0.4 ms +−2 min +none +3$/)
    expect(lines[3]).toMatch(/^n3 +dead +30.0 s +2 +- +ws:\S+ +no link +- +10,000\+ \(59.9 s\) +-$/)
    expect(lines[4]).toMatch(/ unknown +- +1,204 \(320 ms\) +3$/)
  })
})

describe('status --all', () => {
  it('shows the state of the cluster, and a line for each member', async () => {
    const members = { alive: 1, suspect: 0, dead: 1, left: 0 }
    const nowMs = Date.UTC(2026, 0, 2)
    host.pretend({ members, nowMs, stableTimeMs: nowMs - 61_000, stableTimeAwaits: ['n2'] })
    host.peers = [{ ...MEMBER, agrees: false, lowMs: Date.now() - 600_000, lagEntries: 3, lagMs: 2_000 }]
    const { code, stdout } = await run(['status', '--all', '--url', url])
    expect(code).toBe(0)
    const [words, head, self, other] = stdout.split('\n')
    expect(words).toBe('2 members: 1 alive, 1 dead; stable time 1 min ago, waiting for n2')
    expect(head).toMatch(/^NAME +STATUS +ZONE +LAST WRITE +ON DISK TO +VIEW +LAG +ROUND TRIP$/)
    expect(self).toMatch(/^n1 +alive +- +never +unknown +same +- +self$/)
    expect(other).toMatch(/^n2 +dead +- +never +10 min ago +differs +3 \(2.0 s\) +no link$/)
    const asJson = JSON.parse((await run(['status', '--all', '--json', '--url', url])).stdout)
    expect(asJson).toMatchObject({ status: { name: 'n1' }, members: [{ name: 'n1' }, { name: 'n2' }] })
  })
})
