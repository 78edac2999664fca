/**
 * One round of the model test: on a new node, steps with a random change of each key alternate with random reverts.
 * After each revert, every key must hold what the model says, or be reported as skipped and be unchanged.
 */

import { anyOf, between } from '../../sim/faults/family/draw.ts'
import { seededRng } from '../../sim/seeded-rng.ts'
import type { StoreEntry } from '../../src/client/store/store.ts'
import type { Rng } from '../../src/core/model/rng.ts'
import { Scope } from '../support/scope.ts'
import type { Subprocess } from '../support/subprocess.ts'
import { until } from '../support/until.ts'
import { type Choice, KeyModel, type State } from './key-model.ts'
import { RandomChanges, TTL_MS } from './random-changes.ts'
import { OPERATOR, PREFIX, type Stage, startStage } from './stage.ts'

const REVERTS = 6
/** The share of the keys that are incremented while a command runs. */
const BUSY_SHARE = 0.1
const BUSY_ROUNDS = 4
/** Separates the times of two steps, and lets a ttl of 1 ms pass. */
const MARGIN_MS = 5
/** Only for rounds with an earlier release, which adds binary floats. */
const ROUNDING_ERROR_MAX = 1e-6
const EXPIRY_ERROR_MAX_MS = 1_800_000

export interface RoundOptions {
  readonly seed: number
  readonly keys: number
  /** The programs of the node and of the command. */
  readonly node: string
  readonly command: string
  /** The command of an earlier release, which writes every second revert into the history. Those are not judged. */
  readonly older?: string
}

/** What one revert has done to one key. There is none if the key had nothing to undo, and was left alone. */
export interface Judgement {
  readonly key: string
  readonly step: number
  readonly kind: 'right' | 'skipped' | 'wrong'
  /** The reason for a skip, or the story of a wrong value. */
  readonly words: string
}

interface Subject {
  readonly key: string
  readonly model: KeyModel
  readonly changes: RandomChanges
}

/** What the runs of one command have done. */
interface Effects {
  /** A key occurs once for each write. */
  readonly written: readonly string[]
  readonly skipped: ReadonlyMap<string, string>
}

/** A line of `revert --json` or `history --json`. */
interface Line {
  readonly key: string
  readonly outcome?: string
  readonly reason?: string
  readonly revert?: boolean
}

export async function playRound(options: RoundOptions): Promise<readonly Judgement[]> {
  await using scope = new Scope()
  return await new Round(await startStage(scope, options.node), options).play()
}

class Round {
  readonly #stage: Stage
  readonly #options: RoundOptions
  readonly #rng: Rng
  readonly #subjects: readonly Subject[]
  /** The keys that have had a wrong value, and so no longer follow their model. */
  readonly #spoiled = new Set<string>()
  /** The start of each step. */
  readonly #times: string[] = []
  readonly #judgements: Judgement[] = []

  constructor(stage: Stage, options: RoundOptions) {
    this.#stage = stage
    this.#options = options
    this.#rng = seededRng(options.seed)
    this.#subjects = Array.from({ length: options.keys }, (_, index) => {
      const key = PREFIX + index
      const model = new KeyModel()
      return { key, model, changes: new RandomChanges(key, model, this.#rng) }
    })
  }

  async play(): Promise<readonly Judgement[]> {
    const { command, older } = this.#options
    let previous: number | undefined
    for (let revert = 0; revert < REVERTS; revert++) {
      const steps = revert === 0 ? 6 : anyOf(this.#rng, [0, 1, 2, 3])
      for (let step = 0; step < steps; step++) await this.#changeKeys()
      const main = older !== undefined && revert % 2 === 0 ? older : command
      previous = await this.#revert(main, previous)
    }
    return this.#judgements
  }

  /** Returns the number of the new step. */
  async #beginStep(): Promise<number> {
    const startMs = Date.now() + MARGIN_MS
    await until('the clock advances', 10_000, () => Date.now() > startMs + MARGIN_MS)
    return this.#times.push(new Date(startMs).toISOString()) - 1
  }

  async #changeKeys(): Promise<void> {
    const rng = this.#rng
    const { writers } = this.#stage
    const step = await this.#beginStep()
    // One writer makes most changes of a step, so that `--by` often selects several in a row.
    const likely = anyOf(rng, writers)
    const authors = [likely, likely, ...writers]
    await Promise.all(this.#subjects.map(({ changes }) => changes.change(rng, anyOf(rng, authors), step)))
  }

  /** `previous` is the step of the previous revert. */
  #drawChoice(step: number, previous: number | undefined): Choice {
    const rng = this.#rng
    if (previous !== undefined && rng() < 0.2) return { since: previous, until: previous, by: OPERATOR }
    const since = rng() < 0.3 ? undefined : Math.floor(between(rng, 1, step))
    const by = rng() < 0.4 ? undefined : anyOf(rng, this.#stage.writers).name
    return { since, until: rng() < 0.2 ? step - 1 : undefined, by }
  }

  #flagsOf({ since, until, by }: Choice): readonly string[] {
    const flags = ['--yes', '--since', since === undefined ? '1h' : `${this.#times[since]}`]
    if (until !== undefined) flags.push('--until', `${this.#times[until + 1]}`)
    if (by !== undefined) flags.push('--by', by)
    if (this.#rng() < 0.5) flags.push('--include-touched')
    return flags
  }

  /** Returns the number of its step. */
  async #revert(main: string, previous: number | undefined): Promise<number> {
    const rng = this.#rng
    const step = await this.#beginStep()
    const choice = this.#drawChoice(step, previous)
    const flags = this.#flagsOf(choice)
    const manner = anyOf(rng, ['once', 'twice', 'killed'] as const)
    const busy = this.#subjects.filter(() => rng() < BUSY_SHARE)
    const increments = busy.map(({ changes }) => ({ changes, by: changes.drawAmount(rng) }))
    const increment = (): Promise<unknown> =>
      Promise.all(increments.map(({ changes, by }) => changes.add(this.#stage.operator, by)))

    await increment()
    const lengths = this.#subjects.map(({ model }) => model.events.length)
    const effects = await this.#run(main, flags, manner, step, increment)
    const entries = new Map((await this.#stage.operator.scan(PREFIX).toArray()).map((entry) => [entry.key, entry]))
    const writes = new Map<string, number>()
    for (const key of effects.written) writes.set(key, (writes.get(key) ?? 0) + 1)

    for (const [index, { key, model }] of this.#subjects.entries()) {
      if (this.#spoiled.has(key)) continue
      const from = model.reachOf(choice)
      const written = writes.get(key) ?? 0
      const reason = written === 0 ? effects.skipped.get(key) : undefined
      const entry = entries.get(key)
      const right = from === undefined || reason !== undefined ? model.state : model.stateWithout(from)
      const isWrong = !this.#holds(entry, right) || written > (from === undefined ? 0 : 1)
      const story = (): string =>
        JSON.stringify({ choice, flags, manner, written, reason, found: entry, right, events: model.events })
      if (isWrong) this.#spoiled.add(key)
      if (main === this.#options.command && (isWrong || from !== undefined)) {
        const kind = isWrong ? 'wrong' : reason === undefined ? 'right' : 'skipped'
        this.#judgements.push({ key, step, kind, words: isWrong ? story() : (reason ?? '') })
      }
      // Whether an increment came before or after the revert makes no difference to any replay.
      if (written > 0 && from !== undefined)
        model.events.splice(lengths[index] ?? 0, 0, { kind: 'revert', from, by: OPERATOR, step })
    }
    return step
  }

  async #run(
    main: string,
    flags: readonly string[],
    manner: string,
    step: number,
    increment: () => Promise<unknown>,
  ): Promise<Effects> {
    const start = (): Subprocess => this.#stage.start(main, 'revert', flags)
    if (manner === 'killed') await killedAtFirstWrite(start())
    const command = start()
    // Its first line shows that the command has begun to read the keys.
    await Promise.race([command.stdout.until(/\n/), command.ended])
    for (let round = 0; round < BUSY_ROUNDS; round++) await increment()
    const lines = await linesOfRevert(command)
    const repeated = manner === 'twice' ? await linesOfRevert(start()) : []
    const skipped = new Map(lines.flatMap(({ key, reason }) => (reason === undefined ? [] : [[key, reason] as const])))
    const restored = [...lines, ...repeated].filter(({ outcome }) => outcome === 'restored')
    // A killed command has not printed all its writes.
    const written = manner === 'killed' ? await this.#revertsSince(step) : restored
    return { written: written.map(({ key }) => key), skipped }
  }

  async #revertsSince(step: number): Promise<readonly Line[]> {
    const history = this.#stage.start(this.#options.command, 'history', ['--since', `${this.#times[step]}`])
    return (await linesOf(history)).filter(({ revert }) => revert)
  }

  #holds(entry: StoreEntry<unknown> | undefined, state: State | undefined): boolean {
    const { node, command, older } = this.#options
    const isOneBuild = node === command && older === undefined
    return holds(entry, state, isOneBuild ? 0 : ROUNDING_ERROR_MAX)
  }
}

async function killedAtFirstWrite(command: Subprocess): Promise<void> {
  await Promise.race([command.stdout.until(/"outcome":"restored"/), command.ended])
  await command.kill()
}

async function linesOf(command: Subprocess): Promise<readonly Line[]> {
  const { code } = await command.ended
  if (code !== 0 && code !== 1) throw new Error(`the command has failed (${command.end}): ${command.stderr.text}`)
  return command.stdout.text
    .split('\n')
    .filter(Boolean)
    .map((line) => JSON.parse(line))
}

/** Throws unless the exit code tells whether a key was skipped. */
async function linesOfRevert(command: Subprocess): Promise<readonly Line[]> {
  const lines = await linesOf(command)
  const { code } = await command.ended
  if (code !== Number(lines.some(({ outcome }) => outcome === 'skipped')))
    throw new Error(`the exit code ${code} does not match the output: ${command.stderr.text}`)
  return lines
}

function holds(entry: StoreEntry<unknown> | undefined, state: State | undefined, errorMax: number): boolean {
  if (state === undefined) return false
  const { value, expiry } = state
  if (entry === undefined) return value === undefined
  const areNumbers = typeof entry.value === 'number' && typeof value === 'number'
  const hasValue = areNumbers ? Math.abs(Number(entry.value) - value) <= errorMax : entry.value === value
  const remainingMs = entry.expiresAt === undefined ? 0 : entry.expiresAt - Date.now()
  return hasValue && (expiry === undefined || Math.abs(remainingMs - (TTL_MS[expiry] ?? 0)) < EXPIRY_ERROR_MAX_MS)
}
