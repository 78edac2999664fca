/**
 * Runs Serf agents on the loopback as a peer for failure detection, with Serf's defaults for a LAN. The time of an
 * event is the time at which its line appears in the agent's log.
 */

import { spawnSync } from 'node:child_process'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import { freePorts } from '../support/free-ports.ts'
import { machineMs } from '../support/machine-clock.ts'
import { Scope } from '../support/scope.ts'
import { Subprocess } from '../support/subprocess.ts'
import { until } from '../support/until.ts'

const WAIT_MS = 120_000

export function hasSerf(): boolean {
  return spawnSync('serf', ['version']).error === undefined
}

class SerfAgent extends Subprocess {
  readonly name: string
  /** Member → its latest event in the agent's log. */
  readonly said = new Map<string, { readonly event: string; readonly atMs: number }>()

  /** Each agent has two of the ports. It joins through the next agent, so a new agent never joins only itself. */
  constructor(at: number, ports: readonly number[]) {
    const address = (offset: number): string => `127.0.0.1:${ports[(2 * at + offset) % ports.length]}`
    const flags = [`-node=s${at + 1}`, `-bind=${address(0)}`, `-rpc-addr=${address(1)}`, '-profile=lan']
    const retries = [`-retry-join=${address(2)}`, '-retry-interval=1s']
    super('serf', ['agent', ...flags, ...retries], { stdio: ['ignore', 'pipe', 'ignore'] })
    this.name = `s${at + 1}`
    createInterface(this.child.stdout as Readable).on('line', (line) => {
      const [, event, member] = /serf: EventMember(\w+): (\S+)/.exec(line) ?? []
      if (event !== undefined && member !== undefined) this.said.set(member, { event, atMs: machineMs() })
    })
  }
}

/** Kills and restarts one agent in each round. Returns the time from each kill until each other agent reported it, ms. */
export async function killSerfAgents(count: number, rounds: number): Promise<readonly number[]> {
  await using scope = new Scope()
  const ports = await freePorts(2 * count)
  const agents = Array.from({ length: count }, (_, at) => scope.keep(new SerfAgent(at, ports)))
  const took: number[] = []
  for (let round = 0; round < rounds; round++) {
    await until('all agents know each other', WAIT_MS, () =>
      agents.every(({ said }) => agents.every(({ name }) => said.get(name)?.event === 'Join')),
    )
    const victim = agents[round % count] as SerfAgent
    const others = agents.filter((agent) => agent !== victim)
    const killedMs = machineMs()
    await victim.kill()
    await until(`all agents know that ${victim.name} failed`, WAIT_MS, () =>
      others.every(({ said }) => said.get(victim.name)?.event === 'Failed'),
    )
    took.push(...others.map(({ said }) => (said.get(victim.name)?.atMs ?? Number.NaN) - killedMs))
    agents[round % count] = scope.keep(new SerfAgent(round % count, ports))
  }
  return took
}
