/**
 * The verb `tour` shows newcomers a feature flag, a watch, a partition, an undo, a crash and a new leader. It types real
 * commands at the prompt, with an explanation before each group. Nothing is staged: the verbs print what has happened.
 */

import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import type { NodeGroup } from '../../local/node-group.ts'
import { runCommand } from '../command/run-command.ts'
import { defineVerb, usage, type Verb } from '../command/verb.ts'
import type { VerbIo } from '../command/verb-io.ts'
import { EXIT, EXIT_BY_SIGNAL } from '../io/exit-codes.ts'
import { stopSignal } from '../io/io.ts'
import { closableOutput } from '../repl/closable-output.ts'
import { splitLine } from '../terminal/shell-words.ts'
import { BackgroundWatch, type WatchTarget } from './background-watch.ts'

export const PROMPT = 'hearsay> '
const STEP_SECONDS_MAX = 999
const FLAG = 'flags/theme'

interface TourStep {
  readonly explanation: readonly string[]
  readonly commands: readonly string[]
  /** A watch that runs during this step. Consecutive steps share it. */
  readonly watch?: WatchTarget
}

/**
 * The steps of the tour, for two nodes or more. If the network is cut or nodes are down, the first step repairs this.
 */
export function tourOf(nodes: readonly string[], isCut: boolean, down: readonly string[]): readonly TourStep[] {
  const [first = ''] = nodes
  const last = nodes.at(-1) ?? ''
  const repairs = [...(isCut ? ['heal'] : []), ...down.map((node) => `restart ${node}`)]
  const watch: WatchTarget = { key: FLAG, node: last }
  return [
    ...(repairs.length === 0 ? [] : [{ explanation: ['First, the tour repairs the cluster:'], commands: repairs }]),
    {
      explanation: [
        'Every node holds every key, and serves reads and writes by itself.',
        'Set a feature flag on one node, and read it on all:',
      ],
      commands: [`put ${FLAG} light ${first}`, `get ${FLAG}`],
    },
    {
      explanation: [
        'A watch reports each change, so programs need not poll. The tour keeps one',
        `running on ${last} in the background, and changes the flag on ${first}:`,
      ],
      commands: [`put ${FLAG} dark ${first}`],
      watch,
    },
    {
      explanation: [
        `A network partition isolates ${last}. Both sides keep accepting writes, even to`,
        'the same key. The watch sees only the write on its own side:',
      ],
      commands: [
        `partition ${nodes.slice(0, -1).join(',')} | ${last}`,
        `put ${FLAG} blue ${last}`,
        `put ${FLAG} green ${first}`,
        `get ${FLAG}`,
      ],
      watch,
    },
    {
      explanation: [
        'When the partition heals, the later write wins everywhere, and the watch',
        'reports it. The earlier write is lost, but the history shows it:',
      ],
      commands: ['heal', `get ${FLAG}`, `history ${FLAG} ${last} --since 1h`],
      watch,
    },
    {
      explanation: [`Somebody deletes the flag on ${last} by mistake. The history can undo that:`],
      commands: [`del ${FLAG} ${last}`, `revert ${FLAG} ${last} --since 1h --by ${last} --yes`, `get ${FLAG}`],
    },
    {
      explanation: [`${last} crashes. While it is down, you delete the flag and set another one:`],
      commands: [`kill ${last}`, `del ${FLAG} ${first}`, `put flags/beta true ${first}`],
    },
    {
      explanation: [
        `${last} restarts with the deleted flag still in its log. It receives the`,
        'changes that it missed, so the flag stays deleted:',
      ],
      commands: [`restart ${last}`, `get ${FLAG}`, 'get flags/beta'],
    },
    // Fewer than three nodes have one voter, and cannot show a quorum that survives a crash.
    ...(nodes.length < 3 ? [] : [failoverStep(first, last)]),
  ]
}

function failoverStep(first: string, last: string): TourStep {
  return {
    explanation: [
      'Some work must run on one node at a time, such as a scheduler. A quorum',
      'elects a leader, and another node takes over when it crashes. Each leader',
      'gets a higher fencing token, so that other systems can reject an old one:',
    ],
    commands: [`lead ${last}`, `kill ${last}`, `lead ${first}`, `restart ${last}`],
  }
}

interface TourPrompt {
  readonly verbs: readonly Verb[]
  /** Resolves when the user presses Enter. `undefined` without a terminal. */
  readonly pause: ((text: string) => Promise<unknown>) | undefined
}

export function tourVerb(cluster: NodeGroup, prompt: () => TourPrompt): Verb {
  return defineVerb({
    name: 'tour',
    summary: 'Take a guided tour of flags, watches, partitions, crashes and leaders.',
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
  cluster: NodeGroup,
  { verbs, pause }: TourPrompt,
  everyMs: number | undefined,
  io: VerbIo,
): Promise<number> {
  const signal = stopSignal(io)
  const output = closableOutput(io.stdout, signal)
  const { paint } = io
  const verbIo: VerbIo = { ...io, stdout: output, stderr: output }
  let watching: BackgroundWatch | undefined
  io.defer(() => watching?.stop())
  const echo = (line: string): Promise<void> => output.line(`${paint(PROMPT, 'cyan')}${line}`)
  const showWatch = async (): Promise<void> => {
    for (const line of (await watching?.newLines()) ?? []) await output.line(paint(line, 'green'))
  }
  const switchWatch = async (target: WatchTarget | undefined): Promise<void> => {
    if (target === watching?.target) return
    watching?.stop()
    watching = target && new BackgroundWatch(target, cluster, verbs, io)
    if (watching !== undefined) await echo(watching.command)
    await showWatch()
  }
  const show = async (): Promise<void> => {
    const down = cluster.nodes.filter(({ state }) => state.kind === 'down').map(({ name }) => name)
    const steps = tourOf(cluster.names, cluster.sides.length > 0, down)
    for (const [index, { explanation, commands, watch }] of steps.entries()) {
      if (index > 0 && everyMs !== undefined) await sleep(everyMs)
      else if (index > 0) await pause?.(`${index} of ${steps.length}: Enter continues, Ctrl-C ends the tour `)
      if (signal.aborted) return
      await output.write(`\n${explanation.map((line) => `${paint(line, 'bold')}\n`).join('')}`)
      if (signal.aborted) return
      await switchWatch(watch)
      for (const line of commands) {
        if (signal.aborted) return
        await echo(line)
        await runCommand(verbs, splitLine(line).words, verbIo)
        await showWatch()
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
function remainingFaults({ nodes, sides }: NodeGroup): readonly string[] {
  const down = nodes.filter(({ state }) => state.kind === 'down')
  return [
    ...(sides.length === 0 ? [] : ['The network is still cut. To heal it: heal']),
    ...down.map(({ name }) => `${name} is still down. To start it: restart ${name}`),
  ]
}
