/**
 * Measures and reports a benchmark. hearsay and its baseline take turns in one run, because machines differ and are
 * noisy. A row shows the median, minimum and maximum of the rounds. The ratio is computed for each round: 1 is as good
 * as the baseline, and more is better, whatever the unit.
 */

import type { Say } from '../support/part.ts'
import type { Scope } from '../support/scope.ts'
import type { BenchOptions } from './options.ts'

export interface Bench {
  readonly name: string
  /** The measured quantity and the baseline. */
  readonly about: string
  /** Replaces the defaults of these flags. */
  readonly defaults?: Partial<BenchOptions>
  /** `say` prints results at once, instead of the rows. */
  run(options: BenchOptions, scope: Scope, say: Say): Promise<readonly Row[]>
}

/** A limit for the ratio, or for hearsay's own figure. */
type Goal = { readonly ratioAtLeast: number } | { readonly atLeast: number } | { readonly atMost: number }

export interface Row extends Turns<number> {
  readonly what: string
  /** More is better for a rate, whose unit ends in `/s`. Less is better for all other units. */
  readonly unit: string
  /** Name of the peer that `bare` measures, in benchmarks with several peers. */
  readonly peer?: string
  /** The figures of the simplest possible store, in benchmarks whose baseline is a peer. */
  readonly bareStore?: number[]
  readonly goal?: Goal | undefined
  /** A remark that readers need to interpret the figures. */
  readonly note?: string | undefined
}

interface Spread {
  readonly median: number
  readonly least: number
  readonly most: number
}

/** One figure for each round. `ours[i]` and `bare[i]` come from the same round. */
export interface Turns<T> {
  readonly ours: T[]
  readonly bare: T[]
}

interface Duel<T> {
  readonly rounds: number
  readonly budgetMs: number
  /** Whether to discard a first round of both sides. */
  readonly warmUp: boolean
  ours(): Promise<T>
  /** Missing if the peer is not installed. */
  readonly bare: (() => Promise<T>) | undefined
}

/** Names an installed peer in a row. Without a version the row says that the peer is missing. */
export function peerOf(program: string, version: string | undefined): Pick<Row, 'peer' | 'note'> {
  if (version === undefined) return { peer: program, note: `SKIPPED: ${program} is not installed` }
  return { peer: `${program} ${version}` }
}

/** Lets both sides take turns until the rounds are done or the time is over, at least once each. */
export async function duel<T>({ rounds, budgetMs, warmUp, ours, bare }: Duel<T>): Promise<Turns<T>> {
  const turns: Turns<T> = { ours: [], bare: [] }
  if (warmUp) {
    await ours()
    await bare?.()
  }
  const endMs = performance.now() + budgetMs
  do {
    turns.ours.push(await ours())
    if (bare !== undefined) turns.bare.push(await bare())
  } while (turns.ours.length < rounds && performance.now() < endMs)
  return turns
}

/** Takes one figure from the result of each round. */
export function figuresOf<T>({ ours, bare }: Turns<T>, figure: (result: T) => number): Turns<number> {
  return { ours: ours.map(figure), bare: bare.map(figure) }
}

/** Calls a second of `callers` concurrent loops during `ms`. Each loop waits for its own calls. */
export async function callsPerSecond(
  callers: number,
  ms: number,
  call: (caller: number) => Promise<unknown>,
): Promise<number> {
  const startMs = performance.now()
  const endMs = startMs + ms
  let calls = 0
  const loop = async (caller: number): Promise<void> => {
    do {
      await call(caller)
      calls++
    } while (performance.now() < endMs)
  }
  await Promise.all(Array.from({ length: callers }, (_, caller) => loop(caller)))
  return (calls * 1000) / (performance.now() - startMs)
}

/** `part` of 0.99 is the 99th percentile. */
export function quantile(values: readonly number[], part: number): number {
  const sorted = [...values].sort((a, b) => a - b)
  return sorted[Math.min(sorted.length - 1, Math.floor(part * sorted.length))] ?? Number.NaN
}

export function spread(values: readonly number[]): Spread {
  const sorted = [...values].sort((a, b) => a - b)
  const middle = sorted.length >> 1
  const upper = sorted[middle] ?? Number.NaN
  const median = sorted.length % 2 === 1 ? upper : ((sorted[middle - 1] ?? Number.NaN) + upper) / 2
  return { median, least: sorted[0] ?? Number.NaN, most: sorted.at(-1) ?? Number.NaN }
}

function betterOf(unit: string): 'more' | 'less' {
  return unit.endsWith('/s') ? 'more' : 'less'
}

function ratio({ ours, bare, unit }: Row): Spread {
  const pairs = ours.map((our, round) => [our, bare[round] ?? Number.NaN] as const)
  return spread(pairs.map(([our, their]) => (betterOf(unit) === 'more' ? our / their : their / our)))
}

function bareStoreRatio(row: Row): Spread {
  return ratio({ ...row, ours: row.bareStore ?? [] })
}

/** Undefined without a goal, or without figures of the peer. */
function isMet(row: Row): boolean | undefined {
  if (row.goal === undefined) return undefined
  if ('atMost' in row.goal) return spread(row.ours).median <= row.goal.atMost
  if ('atLeast' in row.goal) return spread(row.ours).median >= row.goal.atLeast
  const { median } = ratio(row)
  return Number.isNaN(median) ? undefined : median >= row.goal.ratioAtLeast
}

/** Formats the rows as a table. */
export function table(rows: readonly Row[]): string {
  const hasPeers = rows.some(({ peer }) => peer !== undefined)
  const hasBareStore = rows.some(({ bareStore = [] }) => bareStore.length > 0)
  const cells = rows.map((row) => {
    const figures = [spread(row.ours), spread(row.bare), ratio(row)].map(figure)
    const bareStore = hasBareStore ? [spread(row.bareStore ?? []), bareStoreRatio(row)].map(figure) : []
    const told = [goalText(row), row.note ?? ''].filter((text) => text !== '').join('; ')
    return [row.what, row.unit, ...figures, ...(hasPeers ? [row.peer ?? ''] : []), ...bareStore, told]
  })
  const headings = hasPeers ? ['peer', 'ratio', 'the peer is'] : ['bare', 'ratio']
  if (hasBareStore) headings.push('bare store', 'its ratio')
  return aligned([['', 'unit', 'hearsay', ...headings, 'goal'], ...cells])
}

/** Pads the cells of all lines to the width of their column. */
export function aligned(all: readonly (readonly string[])[]): string {
  const widths = all[0]?.map((_, column) => Math.max(...all.map((line) => line[column]?.length ?? 0))) ?? []
  return all
    .map((line) =>
      line
        .map((cell, column) => cell.padEnd(widths[column] ?? 0))
        .join('  ')
        .trimEnd(),
    )
    .join('\n')
}

/** Returns the rows as an object for `--json`. */
export function report(bench: Bench, rows: readonly Row[], said: readonly string[]): object {
  return {
    bench: bench.name,
    about: bench.about,
    node: process.version,
    said,
    rows: rows.map((row) => ({
      what: row.what,
      unit: row.unit,
      better: betterOf(row.unit),
      hearsay: { ...spread(row.ours), rounds: row.ours },
      bare: { ...spread(row.bare), rounds: row.bare },
      peer: row.peer,
      ratio: ratio(row),
      bareStore: row.bareStore && { ...spread(row.bareStore), rounds: row.bareStore, ratio: bareStoreRatio(row) },
      goal: row.goal,
      met: isMet(row),
      note: row.note,
    })),
  }
}

function goalText(row: Row): string {
  if (row.goal === undefined) return ''
  const met = isMet(row)
  const words = met === undefined ? 'unknown' : met ? 'met' : 'short'
  if ('atMost' in row.goal) return `≤ ${short(row.goal.atMost)} ${row.unit}: ${words}`
  if ('atLeast' in row.goal) return `≥ ${short(row.goal.atLeast)} ${row.unit}: ${words}`
  return `≥ ${Number(row.goal.ratioAtLeast.toPrecision(3))}: ${words}`
}

export function figure({ median, least, most }: Spread): string {
  return Number.isFinite(median) ? `${short(median)} (${short(least)}–${short(most)})` : '–'
}

function short(value: number): string {
  return Math.abs(value) >= 100 ? Math.round(value).toLocaleString('en-US') : value.toPrecision(3)
}
