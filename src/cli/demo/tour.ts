/**
 * The verb `tour` shows newcomers what a partition, a heal, a crash, a delete and a new leader do. It types real
 * commands at the prompt, with an explanation before each group. Nothing is staged: the verbs print what has happened.
 */

import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { runCommand } from '../command/run-command.ts'
import { defineVerb, usage, type Verb } from '../command/verb.ts'
import type { VerbIo } from '../command/verb-io.ts'
import { EXIT, EXIT_BY_SIGNAL } from '../io/exit-codes.ts'
import { stopSignal } from '../io/io.ts'
import { closableOutput } from '../repl/closable-output.ts'
import { splitLine } from '../terminal/shell-words.ts'
import type { LocalCluster } from './local-cluster.ts'

export const PROMPT = 'hearsay> '
const STEP_SECONDS_MAX = 999

interface TourStep {
  readonly explanation: readonly string[]
  readonly commands: readonly string[]
}

/**
 * The steps of the tour, for two nodes or more. If the network is cut or nodes are down, the first step repairs this.
 */
export function tourOf(nodes: readonly string[], isCut: boolean, down: readonly string[]): readonly TourStep[] {
  const [first = ''] = nodes
  const last = nodes.at(-1) ?? ''
  const repairs = [...(isCut ? ['heal'] : []), ...down.map((node) => `restart ${node}`)]
  return [
    ...(repairs.length === 0 ? [] : [{ explanation: ['First, the tour repairs the cluster:'], commands: repairs }]),
    {
      explanation: [
        'Every node holds every key, and serves reads and writes by itself.',
        'Write on one node, and read on all:',
      ],
      commands: [`put lamp green ${first}`, 'get lamp'],
    },
    {
      explanation: [`A network partition isolates ${last}. Both sides keep accepting writes,`, 'even to the same key:'],
      commands: [
        `partition ${nodes.slice(0, -1).join(',')} | ${last}`,
        `put lamp red ${first}`,
        `put lamp blue ${last}`,
        'get lamp',
      ],
    },
    {
      explanation: [
        'When the partition heals, the nodes exchange their writes, and the later one',
        'wins everywhere. The earlier one is lost, but `conflicts` lists it:',
      ],
      commands: ['heal', 'get lamp', 'conflicts lamp --limit 1'],
    },
    {
      explanation: [`${last} crashes. While it is down, you delete one key and write another:`],
      commands: [`kill ${last}`, `del lamp ${first}`, `put door open ${first}`],
    },
    {
      explanation: [
        `${last} restarts with the deleted key still in its log. It receives the`,
        'changes that it missed, so the key stays deleted:',
      ],
      commands: [`restart ${last}`, 'get lamp', 'get door'],
    },
    // Fewer than three nodes have one voter, which the tour would cut off.
    ...(nodes.length < 3 ? [] : leadersOf(first, nodes.slice(1), last)),
  ]
}

function leadersOf(first: string, others: readonly string[], last: string): readonly TourStep[] {
  return [
    {
      explanation: [
        'Some work must run on one node at a time, such as a scheduler. A quorum',
        'elects one leader. When the leader crashes, another node takes over:',
      ],
      commands: [`lead ${last}`, `kill ${last}`, `lead ${first}`],
    },
    {
      explanation: [
        'A partition isolates the leader. Its lease expires before another node can',
        'take over, and each new leader gets a higher fencing token:',
      ],
      commands: [`restart ${last}`, `partition ${first} | ${others.join(',')}`, `lead ${last}`],
    },
    {
      explanation: [
        'The leader is suspended. When it resumes, it may still believe that it leads.',
        'Other systems can reject its writes, because its token is now too low:',
      ],
      commands: ['heal', `pause ${last} 4`, `lead ${first}`],
    },
  ]
}

interface TourPrompt {
  readonly verbs: readonly Verb[]
  /** Resolves when the user presses Enter. `undefined` without a terminal. */
  readonly pause: ((text: string) => Promise<unknown>) | undefined
}

export function tourVerb(cluster: LocalCluster, prompt: () => TourPrompt): Verb {
  return defineVerb({
    name: 'tour',
    summary: 'Take a guided tour of partitions, crashes, deletes and leader election.',
    operands: [{ name: 'SECONDS', describe: 'pause between two steps, instead of waiting for Enter', optional: true }],
    examples: [
      ['tour', 'press Enter for the next step'],
      ['tour 5', 'continue every 5 seconds'],
    ],
    run: async (_, [seconds], io) => {
      const everyMs = seconds === undefined ? undefined : secondsOf(seconds, STEP_SECONDS_MAX) * 1_000
      if (cluster.names.length < 2) throw usage('the tour needs two nodes or more: hearsay demo --nodes 3')
      return guide(cluster, prompt(), everyMs, io)
    },
  })
}

/** The operand SECONDS. Throws `ERR_USAGE`. */
export function secondsOf(typed: string, most: number): number {
  if (/^\d+$/.test(typed) && Number(typed) <= most) return Number(typed)
  throw usage(`SECONDS must be a whole number up to ${most}, not ${JSON.stringify(typed)}`)
}

/** Ctrl-C ends the tour. A verb that still runs then ends by itself and prints nothing more. */
async function guide(
  cluster: LocalCluster,
  { verbs, pause }: TourPrompt,
  everyMs: number | undefined,
  io: VerbIo,
): Promise<number> {
  const signal = stopSignal(io)
  const output = closableOutput(io.stdout, signal)
  const { paint } = io
  const show = async (): Promise<void> => {
    const down = cluster.nodes.filter(({ state }) => state.kind === 'down').map(({ name }) => name)
    const steps = tourOf(cluster.names, cluster.sides.length > 0, down)
    for (const [index, { explanation, commands }] of steps.entries()) {
      if (index > 0 && everyMs !== undefined) await sleep(everyMs)
      else if (index > 0) await pause?.(`${index} of ${steps.length}: Enter continues, Ctrl-C ends the tour `)
      if (signal.aborted) return
      await output.write(`\n${explanation.map((line) => `${paint(line, 'bold')}\n`).join('')}`)
      for (const line of commands) {
        if (signal.aborted) return
        await output.line(`${paint(PROMPT, 'cyan')}${line}`)
        await runCommand(verbs, splitLine(line).words, { ...io, stdout: output, stderr: output })
      }
    }
    await output.line('\nThat was the tour. Now it is your turn: help lists the verbs, quit stops the nodes.')
  }
  await Promise.race([once(signal, 'abort'), show()])
  if (!signal.aborted) return EXIT.ok
  await io.print(...remainingFaults(cluster))
  return EXIT_BY_SIGNAL.SIGINT
}

/** Describes the partition and the stopped nodes that an interrupted tour leaves behind. */
function remainingFaults({ nodes, sides }: LocalCluster): readonly string[] {
  const down = nodes.filter(({ state }) => state.kind === 'down')
  return [
    ...(sides.length === 0 ? [] : ['The network is still cut. To heal it: heal']),
    ...down.map(({ name }) => `${name} is still down. To start it: restart ${name}`),
  ]
}
