/** Connects a real client for a program: over the simulated network, with the taps that the checkers and the report need. */

import { type Client, type ConnectOptions, connectOver } from '../../src/client/client.ts'
import { invalidArgument } from '../../src/core/errors.ts'
import type { Transport } from '../../src/core/ports.ts'
import type { ClientMachine } from '../cluster/client-machine.ts'
import type { SimAccess } from '../cluster/sim-access.ts'
import { History } from '../history/history.ts'
import type { ProgramLog } from '../report/program-log.ts'
import type { Simulation } from '../run/simulation.ts'
import { CallTap } from './call-tap.ts'
import type { Course } from './course.ts'
import { withClientAddresses } from './discovery.ts'
import { tapLeases } from './lease-tap.ts'
import type { MainRun } from './main-run.ts'
import { tapReads } from './read-tap.ts'
import { tapTransport } from './wire-tap.ts'

interface Wanted {
  /** The name of the client in the network and in the history. */
  readonly place: string
  readonly nodes: readonly string[]
  /** Whether its nodes are outside the cluster, so that no checker sees its calls. */
  readonly isLone: boolean
  /** The process that owns the client, if any. */
  readonly run: MainRun | undefined
  readonly machine: ClientMachine
}

interface Surroundings {
  readonly simulation: Simulation
  readonly course: Course
  readonly log: ProgramLog
  /** Runs before the client receives each event of a link. */
  heard(): void
  /** Runs before each call that the program makes. */
  used(): void
}

export function connectClient<V>(
  { place, nodes, isLone, run, machine }: Wanted,
  options: ConnectOptions<V> | undefined,
  { simulation, course, log, heard, used }: Surroundings,
): Client<V> {
  const { world, network, access, hasUserProgram } = simulation
  if (hasUserProgram) network.sideless.add(place)
  const observed = { world, history: isLone ? new History(world) : simulation.history }
  const clientLog = hasUserProgram ? log.ofClient(place, run?.name, () => client.node) : undefined
  const links = network.transport(place)
  let answerer = ''
  const tapped = tapTransport(run?.linksOver(links) ?? links, place, observed, {
    heard,
    readAnswered: (node) => {
      answerer = node
    },
    called: (call) => {
      // The goodbye of a process is no call of the program.
      if (run?.isOver) return
      call.process = run?.name
      course.calls.push(call)
      clientLog?.sent(call.node)
    },
  })
  const transport = options?.discover === false ? tapped : withClientAddresses(tapped)
  const addressOf = (name: string): string => {
    // A client is on the side of its node, so its agreed calls must not find a quorum beyond a partition.
    const isBeyond = !nodes.includes(name) && client.node !== undefined && network.isShut(client.node, name)
    return `sim://${name}/${isBeyond ? 'unreachable' : 'client'}`
  }
  const dial: Transport['dial'] = (url, events) => {
    const link = transport.dial(addressOf(new URL(url).hostname), events)
    return access.isRequired ? Object.assign(link, { takesToken: true, secretId: access.secretIdOf(place) }) : link
  }
  const connect = connectOver({
    // The client only accepts WebSocket addresses.
    transport: machine.wrap({ dial }),
    timers: machine.timers,
    clock: machine.clock,
    rng: world.rng(`client ${place}`),
  })
  const client: Client<V> = connect<V>(
    nodes.map((name) => `ws://${name}`),
    withoutSecret(access, place, options),
  )
  tapReads(client, place, observed, () => answerer)
  tapLeases(client, { name: place, clock: machine.clock }, observed.history)
  if (clientLog !== undefined) new CallTap(clientLog, run, used).attach(client)
  const follow = (state: MainRun['state']): void => {
    if (state === 'crashed') tapped.abandon()
    if (run?.isOver) clientLog?.abandon(state === 'crashed' ? 'crash' : 'exit')
  }
  if (run?.isOver) follow(run.state)
  else run?.observe(follow)
  run?.adopt(place, client)
  return client
}

/** As in a local cluster, a client that names a credential gets only that, even if its value is `undefined`. */
function withoutSecret<V>(
  access: SimAccess,
  place: string,
  options?: ConnectOptions<V>,
): ConnectOptions<V> | undefined {
  const hasCredentials = 'secret' in Object(options) || 'token' in Object(options)
  if (options === undefined || !hasCredentials) return options
  const { secret, ...others } = options
  if (secret !== undefined && typeof secret !== 'string') throw invalidArgument('secret must be a string')
  access.setCredentials(place, secret)
  return others
}
