/**
 * Records what a user's program does, as the program itself sees it: its calls with their results, its leases and streams,
 * and the runs of its processes. Each event is added when it begins, and completed later. Nothing here influences the run.
 */

import type { EventOf, RecordedEvent } from '../history/recording.ts'
import type { World } from '../time/world.ts'
import { type CallWords, errorForm, shortForm } from './call-words.ts'
import { outageLabel } from './fault-labels.ts'
import type { Recorder } from './recorder.ts'

type Open<Event> = { -readonly [Field in keyof Event]: Event[Field] }
type OpenCall = Open<EventOf<'call'>>
type OpenSpan = Open<EventOf<'span'>>

/** The recorder replaces this with the end of the run. */
const UNENDED_MS = Number.POSITIVE_INFINITY

/** A scan succeeds again with each item. */
export interface LoggedCall {
  succeed(result?: string): void
  fail(error: unknown): void
}

export interface StreamLog {
  open(): void
  receive(event: CallWords | undefined): void
  close(error?: unknown): void
}

export interface LeaseLog {
  /** The lease ends after this time, unless its process resumes before. */
  expireIn(ms: number): void
  resume(): void
  end(wasReleased: boolean): void
}

export class ProgramLog {
  /** Process → its clients in all runs. */
  readonly processes: Map<string, string[]> = new Map()
  readonly #world: World
  readonly #recorder: Recorder | undefined
  readonly #add = (event: RecordedEvent): void => this.#recorder?.add(event)

  constructor(world: World, recorder: Recorder | undefined) {
    this.#world = world
    this.#recorder = recorder
  }

  /** The program has passed this text to `say`. */
  remark(text: string): void {
    this.#add({ kind: 'note', atMs: this.#world.nowMs, node: undefined, text: `program: ${text}`, remark: `${text}` })
  }

  ofProcess(name: string): ProcessLog {
    if (!this.processes.has(name)) this.processes.set(name, [])
    return new ProcessLog(this.#world, this.#add, name)
  }

  /** `nodeOf` returns the node to which the client is connected. */
  ofClient(client: string, process: string | undefined, nodeOf: () => string | undefined): ClientLog {
    this.#recorder?.leaveToProgram(client)
    if (process !== undefined) this.processes.get(process)?.push(client)
    return new ClientLog(this.#world, this.#add, { client, process }, nodeOf)
  }
}

export class ProcessLog {
  readonly #world: World
  readonly #add: (event: RecordedEvent) => void
  readonly #process: string
  #runs = 0
  #run: OpenSpan | undefined
  #outage: Open<EventOf<'fault'>> | undefined

  constructor(world: World, add: (event: RecordedEvent) => void, process: string) {
    this.#world = world
    this.#add = add
    this.#process = process
  }

  started(): void {
    this.#endOutage()
    const words = this.#runs++ === 0 ? 'starts' : 'starts again'
    const when = { atMs: this.#world.nowMs, untilMs: UNENDED_MS }
    this.#run = { kind: 'span', of: 'run', ...when, client: '', process: this.#process, words }
    this.#add(this.#run)
  }

  ended(how: 'returns' | 'throws', value: unknown): void {
    const form = how === 'throws' ? errorForm(value) : value === undefined ? '' : shortForm(value)
    this.#endRun(`${how} ${form}`.trimEnd())
  }

  crashed(): void {
    this.#endRun('crashes')
    this.#beginOutage('processCrash')
  }

  paused(): void {
    this.#beginOutage('processPause')
  }

  resumed(): void {
    this.#endOutage()
  }

  #endRun(end: string): void {
    if (this.#run !== undefined) Object.assign(this.#run, { untilMs: this.#world.nowMs, end })
  }

  #beginOutage(family: 'processCrash' | 'processPause'): void {
    this.#endOutage()
    const process = this.#process
    const label = outageLabel(family, process)
    const when = { atMs: this.#world.nowMs, untilMs: UNENDED_MS }
    this.#outage = { kind: 'fault', ...when, family, label, words: label, nodes: [process], process }
    this.#add(this.#outage)
  }

  #endOutage(): void {
    if (this.#outage !== undefined) this.#outage.untilMs = this.#world.nowMs
    this.#outage = undefined
  }
}

interface Caller {
  readonly client: string
  readonly process: string | undefined
}

export class ClientLog {
  readonly #world: World
  readonly #add: (event: RecordedEvent) => void
  readonly #caller: Caller
  readonly #nodeOf: () => string | undefined
  readonly #calls = new Set<OpenCall>()
  readonly #streams = new Set<OpenSpan>()
  /** The calls that began without a connection, and have not been sent. */
  #unsent: OpenCall[] = []
  /** When the process resumed after a pause in which a lease had expired. */
  #lateMs: number | undefined
  #isOver = false

  constructor(world: World, add: (event: RecordedEvent) => void, caller: Caller, nodeOf: () => string | undefined) {
    this.#world = world
    this.#add = (event) => this.#isOver || add(event)
    this.#caller = caller
    this.#nodeOf = nodeOf
  }

  begin({ words, given, keys }: CallWords): LoggedCall {
    const when = { atMs: this.#world.nowMs, endedMs: undefined }
    const node = this.#nodeOf() ?? ''
    const call: OpenCall = { kind: 'call', ...when, ...this.#caller, node, words, given, outcome: 'open', keys }
    const isOfLease = /^(acquire|lead|lease\.release|close)\b/.test(words)
    if (call.atMs === this.#lateMs && !isOfLease) call.isLate = true
    this.#calls.add(call)
    if (node === '') this.#unsent.push(call)
    this.#add(call)
    const end = (outcome: OpenCall['outcome'], more: Partial<OpenCall>): void => {
      if (this.#isOver) return
      this.#calls.delete(call)
      Object.assign(call, { endedMs: this.#world.nowMs, node: this.#nodeOf() ?? call.node, outcome }, more)
    }
    return {
      succeed: (result) => end('ok', { result }),
      fail: (error) => end(Object(error).maybeApplied === true ? 'maybe' : 'failed', { error: errorForm(error) }),
    }
  }

  /** The client has sent a request to this node. */
  sent(node: string): void {
    for (const call of this.#unsent) if (call.outcome === 'open') call.node = node
    this.#unsent = []
  }

  /** `call` ends when the stream opens, or fails to. */
  stream({ words }: CallWords, call: LoggedCall): StreamLog {
    let span: OpenSpan | undefined
    let isClosed = false
    const open = (): void => {
      if (span !== undefined || isClosed) return
      call.succeed()
      span = this.#beginSpan('stream', words)
      this.#streams.add(span)
    }
    return {
      open,
      receive: (event) => {
        open()
        if (event !== undefined) this.#receive(event)
      },
      close: (error) => {
        if (isClosed) return
        isClosed = true
        const isFailure = error !== undefined && errorForm(error) !== 'ERR_CLOSED'
        if (span !== undefined) this.#endStream(span, isFailure ? errorForm(error) : 'closed')
        else if (isFailure) call.fail(error)
        else call.succeed()
      },
    }
  }

  lease(name: string, token: number): LeaseLog {
    const span = this.#beginSpan('lease', `lease ${name}, token ${token}`)
    const hasEnded = (): boolean => span.untilMs <= this.#world.nowMs
    const endAt = (untilMs: number, end: string | undefined): void => {
      if (!hasEnded()) Object.assign(span, { untilMs, end })
    }
    return {
      expireIn: (ms) => endAt(this.#world.nowMs + ms, 'expired'),
      resume: () => {
        if (hasEnded()) this.#lateMs = this.#world.nowMs
        endAt(UNENDED_MS, undefined)
      },
      end: (wasReleased) => endAt(this.#world.nowMs, wasReleased ? 'released' : 'lost'),
    }
  }

  /** The process has crashed or ended, and never learns the results of its open calls. */
  abandon(why: 'crash' | 'exit'): void {
    for (const call of this.#calls) Object.assign(call, { endedMs: this.#world.nowMs, error: `cut by the ${why}` })
    for (const span of this.#streams) this.#endStream(span, why === 'crash' ? 'cut by the crash' : 'closed')
    this.#isOver = true
  }

  #receive({ words, given, keys }: CallWords): void {
    const when = { atMs: this.#world.nowMs, endedMs: this.#world.nowMs }
    const node = this.#nodeOf() ?? ''
    const text = `receives ${words} ${given ?? ''}`.trimEnd()
    this.#add({ kind: 'call', ...when, ...this.#caller, node, words: text, outcome: 'received', keys })
  }

  #beginSpan(of: OpenSpan['of'], words: string): OpenSpan {
    const span: OpenSpan = { kind: 'span', of, atMs: this.#world.nowMs, untilMs: UNENDED_MS, ...this.#caller, words }
    this.#add(span)
    return span
  }

  #endStream(span: OpenSpan, end: string): void {
    if (this.#streams.delete(span)) Object.assign(span, { untilMs: this.#world.nowMs, end })
  }
}
