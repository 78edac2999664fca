/**
 * The rule `halt` on real processes, whose refusals travel over `ws://` and `wss://`. Simulated nodes never demand a
 * secret. `test/host/halted-nodes.test.ts` has all rows of the rule.
 */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { LATEST_RELEASE } from '../../scripts/proof/release.ts'
import { faketimeVariables, writeClockOffset } from '../../scripts/support/faketime.ts'
import { freePorts } from '../../scripts/support/free-ports.ts'
import type { Subprocess } from '../../scripts/support/subprocess.ts'
import { useRelease } from '../release/unpacked-release.ts'
import { scratchFolder } from '../support/cleanup.ts'
import { eventually, startClient } from '../support/nodes.ts'
import { PROGRAM, spawnProgram } from '../support/programs.ts'
import { itNeeds } from '../support/system.ts'
import { LOCALHOST } from '../transport/certificates.ts'

const RIGHT = 'r'.repeat(40)
const WRONG = 'w'.repeat(40)
const JOIN_TIMEOUT_MS = 2_000

const released = useRelease(LATEST_RELEASE)

interface Start {
  readonly secret?: string
  readonly main?: string
  readonly seeds?: string
  readonly variables?: Record<string, string>
}

/** Nodes with the right secret, which all have the key `price`. */
async function securedCluster(scheme: string, size: number, main = PROGRAM) {
  const cwd = scratchFolder()
  writeFileSync(join(cwd, 'node.pem'), `${LOCALHOST.cert}\n${LOCALHOST.key}`)
  const addresses = (await freePorts(size)).map((port) => `127.0.0.1:${port}`)
  const urls = addresses.map((address) => `${scheme}://${address}`)
  const processes: Subprocess[] = []

  async function start(at: number, { secret, main = PROGRAM, seeds = urls.join(), variables }: Start) {
    await processes[at]?.kill()
    const place = ['--name', `n${at}`, '--listen', `${addresses[at]}`, '--advertise', `${urls[at]}`]
    const files = ['--data-dir', `n${at}`, '--tls-cert', 'node.pem', '--tls-key', 'node.pem']
    const flags = [...place, ...files, '--seeds', seeds, '--join-timeout-ms', `${JOIN_TIMEOUT_MS}`]
    const env = { NODE_EXTRA_CA_CERTS: 'node.pem', HEARSAY_SECRET: secret, ...variables }
    const child = spawnProgram(process.execPath, [main, 'serve', ...flags], { cwd, env })
    processes[at] = child
    const kv = startClient(`${addresses[at]}`, { discover: false, ...(secret === undefined ? {} : { secret }) })
    return { child, kv }
  }

  const nodes = await Promise.all(addresses.map((_, at) => start(at, { secret: RIGHT, main })))
  const { kv } = nodes[0] ?? expect.unreachable()
  await eventually(() => kv.put('price', 3, { ack: size, timeout: 500 }).catch(() => undefined))
  return { start }
}

type Started = Awaited<ReturnType<Awaited<ReturnType<typeof securedCluster>>['start']>>

/** The state of a node that has been refused for longer than its join timeout. */
async function stateWhenRefused({ kv }: Started): Promise<string> {
  const refused = async () => {
    const status = await kv.admin.status().catch(() => undefined)
    return status?.refusal === undefined ? undefined : status
  }
  const untilMs = ((await eventually(refused))?.uptimeMs ?? 0) + JOIN_TIMEOUT_MS + 500
  await eventually(async () => (await kv.admin.status()).uptimeMs > untilMs)
  return (await kv.admin.status()).state
}

const priceAt = ({ kv }: Started) => eventually(() => kv.get('price', { timeout: 500 }).catch(() => undefined))

describe.each(['ws', 'wss'])('over %s://', (scheme) => {
  it('a node does not start without its secret, and waits with `none`, also beside a wrong secret', async () => {
    const { start } = await securedCluster(scheme, 2)
    await (await start(1, {})).child.stderr.until(/was last used with a secret/)
    expect(await stateWhenRefused(await start(1, { secret: 'none' }))).toBe('joining')
    expect(await stateWhenRefused(await start(1, { secret: `${WRONG},none` }))).toBe('joining')
  })

  it('a node waits with a changed secret, and the correct one serves beside it', async () => {
    const { start } = await securedCluster(scheme, 2)
    expect(await stateWhenRefused(await start(1, { secret: WRONG }))).toBe('joining')
    expect(await priceAt(await start(0, { secret: RIGHT }))).toBe(3)
  })

  it('an upgraded node waits with a wrong secret, and the latest release opens its folder after it has served', async () => {
    const { main } = released()
    const { start } = await securedCluster(scheme, 2, main)
    expect(await stateWhenRefused(await start(1, { secret: WRONG }))).toBe('joining')
    expect(await priceAt(await start(1, { secret: RIGHT }))).toBe(3)
    expect(await priceAt(await start(1, { secret: RIGHT, main }))).toBe(3)
  })
})

// The seeds have only a second to refuse this node, which a pause of the machine can use up.
itNeeds('faketime')(
  'a node waits while two seeds find its clock ahead, and recovers with its clock',
  { retry: 2 },
  async () => {
    const { start } = await securedCluster('wss', 3)
    const clock = join(scratchFolder(), 'clock')
    writeClockOffset(clock, 3_600)
    const variables = { ...faketimeVariables(), FAKETIME_TIMESTAMP_FILE: clock }
    const fast = await start(2, { secret: RIGHT, variables })
    expect(await stateWhenRefused(fast)).toBe('joining')
    writeClockOffset(clock, 0)
    expect(await priceAt(fast)).toBe(3)
    await fast.kv.put('sale', 1, { ack: 3 })
  },
)
