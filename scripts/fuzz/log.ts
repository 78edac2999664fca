/**
 * Runs the parts of the log fuzzer one after the other in worker threads, and prints their results. A case that exceeds
 * the time limit counts as a hang, and a thread that exceeds the memory limit as a leak. Both are failures, with the
 * case that causes them.
 */

import { once } from 'node:events'
import { Worker } from 'node:worker_threads'
import { Counts } from '../chaos/counts.ts'
import { say } from '../support/part.ts'
import { type PartOptions, Tally, TOLD_MAX } from './tally.ts'

export const LOG_PARTS = ['flips', 'cuts', 'mutations'] as const

/** Default sampling intervals for flips and cuts. They share no period with the lengths of the records. */
const EVERY = { flips: 61, cuts: 7, mutations: 1 }
const MUTATIONS = 20_000
/** Time limit of a case, ms. The slowest cases take some milliseconds. */
const CASE_MS_MAX = 30_000
const POLL_MS = 1_000
/** Polls between two progress lines. */
const TELL_LOOKS = 60
/** Memory limit of each thread, MB. A folder has 100 kB here. */
const HEAP_MB_MAX = 512

type Optional = 'part' | 'every' | 'count'
type LogFlags = Omit<PartOptions, Optional | 'job'> & { readonly [Name in Optional]: PartOptions[Name] | undefined }

export interface LaneOrder {
  readonly options: PartOptions
  /** Number of the current case, and of the failures so far. */
  readonly shared: Int32Array
}

export interface LaneEnd extends Pick<Tally, 'cases' | 'failures' | 'told'> {
  readonly counts: ReadonlyMap<string, number>
  /** Largest memory outside the heap, MB. */
  readonly buffersMb: number
}

/** Returns the number of failures. */
export async function fuzzLog(flags: LogFlags): Promise<number> {
  let failures = 0
  for (const part of flags.part === undefined ? LOG_PARTS : [flags.part]) {
    const { every = EVERY[part], count = part === 'mutations' ? MUTATIONS : Number.MAX_SAFE_INTEGER } = flags
    const options = { ...flags, part, every, count }
    const plans = {
      flips: `each bit of a log is flipped: its record alone, ${every === 1 ? 'and the whole folder for each' : `the whole folder for each ${every}th`}`,
      cuts: `the newest segment is cut at each byte, the other files at each ${every === 1 ? '' : `${every}th `}byte`,
      mutations: `${count} mutated logs of seed ${flags.seed}, from number ${flags.from}`,
    }
    say(`${part}: ${plans[part]}`)
    const beganMs = performance.now()
    const ends = await Promise.all(Array.from({ length: flags.jobs }, (_, job) => runLane({ ...options, job })))
    failures += report(part, ends, (performance.now() - beganMs) / 1_000)
  }
  return failures
}

async function runLane(options: PartOptions): Promise<LaneEnd> {
  const shared = new Int32Array(new SharedArrayBuffer(8))
  shared[0] = -1
  const thread = new Worker(new URL('./lane-thread.js', import.meta.url), {
    workerData: { options, shared } satisfies LaneOrder,
    resourceLimits: { maxOldGenerationSizeMb: HEAP_MB_MAX },
  })
  const lost = new AbortController()
  thread.once('exit', (code) => lost.abort(`the thread exited with ${code}`))
  let [polls, stillPolls, seen] = [0, 0, -1]
  const watch = setInterval(() => {
    const here = Atomics.load(shared, 0)
    stillPolls = here === seen ? stillPolls + 1 : 0
    seen = here
    if (++polls % TELL_LOOKS === 0) say(`  at ${here}; ${Atomics.load(shared, 1)} failures so far`)
    if (stillPolls * POLL_MS > CASE_MS_MAX) lost.abort(`no progress for ${CASE_MS_MAX / 1000} s`)
  }, POLL_MS)
  try {
    const [end] = await once(thread, 'message', lost)
    return end
  } catch (error) {
    const tally = new Tally(options)
    tally.fail(Atomics.load(shared, 0), (error as Error).name === 'AbortError' ? lost.signal.reason : error)
    return { ...tally, buffersMb: 0 }
  } finally {
    clearInterval(watch)
    await thread.terminate()
  }
}

/** Prints the sums of all threads, and returns the number of failures. */
function report(part: string, ends: readonly LaneEnd[], seconds: number): number {
  const counts = new Counts()
  for (const end of ends) for (const [outcome, times] of end.counts) counts.add(outcome, times)
  for (const [outcome, times] of [...counts].sort()) say(`  ${outcome}: ${times}`)
  const sum = (count: 'cases' | 'failures'): number => ends.reduce((all, end) => all + end[count], 0)
  const told = ends.flatMap((end) => end.told).slice(0, TOLD_MAX)
  for (const failure of told) say(`FAILED: ${failure}`)
  if (sum('failures') > told.length) say(`FAILED: ${sum('failures') - told.length} more`)
  const buffersMb = Math.max(...ends.map((end) => end.buffersMb))
  say(
    `${part}: ${sum('cases')} cases in ${seconds.toFixed(1)} s, ${sum('failures')} failures; ` +
      `at most ${buffersMb.toFixed(1)} MB of buffers in a thread`,
  )
  return sum('failures')
}
