/**
 * Replaces the timers, clocks and random numbers of the runtime while a workload runs. Each replacement is simulated for
 * code in a scope, and otherwise calls what it has replaced, which may be the fake timer of a test.
 */

import crypto, * as cryptoImports from 'node:crypto'
import { performance as nodePerformance } from 'node:perf_hooks'
import * as processImports from 'node:process'
import timers, * as timersImports from 'node:timers'
import timersPromises, * as timersPromisesImports from 'node:timers/promises'
import { type Import, setImports } from './builtin-imports.ts'
import { currentScope, type Scope } from './scope.ts'
import { promisedInterval, promisedTimer, SimulatedTimer, type TimerKind, timeoutSignal } from './simulated-timer.ts'
import { SIM_EPOCH_MS } from './world.ts'

type Call = (...args: unknown[]) => unknown
/** Gets the arguments of a call, and a function that calls the original. */
type Simulated = (scope: Scope, args: unknown[], original: Call) => unknown
type Functions = Readonly<Record<string, Simulated>>

const timerOf =
  (kind: TimerKind): Simulated =>
  (scope, [callback, ...rest], original) => {
    // The original throws the right error.
    if (typeof callback !== 'function') return original(callback, ...rest)
    const [delay, ...args] = kind === 'immediate' ? [0, ...rest] : rest
    return new SimulatedTimer(scope, kind, callback as Call, delay, args)
  }

const clear: Simulated = (scope, [handle], original) => {
  const isId = typeof handle === 'number' || typeof handle === 'string'
  const timer = isId ? scope.timerIds.get(Number(handle)) : handle instanceof SimulatedTimer && handle
  return timer ? timer[Symbol.dispose]() : original(handle)
}

const TIMERS: Functions = {
  setTimeout: timerOf('timeout'),
  setInterval: timerOf('interval'),
  setImmediate: timerOf('immediate'),
  clearTimeout: clear,
  clearInterval: clear,
  clearImmediate: clear,
}

const PROMISED_TIMERS: Functions = {
  setTimeout: (scope, [ms, value, options]) => promisedTimer(scope, 'timeout', ms, value, Object(options)),
  setInterval: (scope, [ms, value, options]) => promisedInterval(scope, ms, value, Object(options)),
  setImmediate: (scope, [value, options]) => promisedTimer(scope, 'immediate', 0, value, Object(options)),
}

const SCHEDULER: Functions = {
  wait: (scope, [ms, options]) => promisedTimer(scope, 'timeout', ms, undefined, Object(options)),
  yield: (scope) => promisedTimer(scope, 'immediate', 0, undefined),
}

const ABORT_SIGNAL: Functions = {
  timeout: (scope, [ms], original) => (Number(ms) >>> 0 === ms ? timeoutSignal(scope, ms) : original(ms)),
}

const unixMsOf = (scope: Scope): number => Math.floor(SIM_EPOCH_MS + scope.elapsedMs())
const nanosecondsOf = (scope: Scope): bigint => BigInt(Math.floor(scope.elapsedMs() * 1e6))
const instantOf = (scope: Scope): Temporal.Instant => Temporal.Instant.fromEpochMilliseconds(unixMsOf(scope))
const zonedOf = (scope: Scope, [zone = Temporal.Now.timeZoneId()]: unknown[]): Temporal.ZonedDateTime =>
  instantOf(scope).toZonedDateTimeISO(zone as string)

const PERFORMANCE: Functions = { now: (scope) => scope.elapsedMs() }

const TEMPORAL_NOW: Functions = {
  instant: instantOf,
  zonedDateTimeISO: zonedOf,
  plainDateTimeISO: (scope, args) => zonedOf(scope, args).toPlainDateTime(),
  plainDateISO: (scope, args) => zonedOf(scope, args).toPlainDate(),
  plainTimeISO: (scope, args) => zonedOf(scope, args).toPlainTime(),
}

const hrtime: Simulated = (scope, [since = [0, 0]]) => {
  const [seconds, nanoseconds] = since as [number, number]
  const passed = nanosecondsOf(scope) - BigInt(seconds) * 1_000_000_000n - BigInt(nanoseconds)
  return [Number(passed / 1_000_000_000n), Number(passed % 1_000_000_000n)]
}

/** Fills a pattern of hex digits: `x` is any digit, and `y` has the two bits of the variant. */
function uuidOf({ random }: Scope, pattern: string): string {
  const digitOf = (letter: string): number => (letter === 'x' ? random() * 16 : 8 + random() * 4)
  return pattern.replace(/[xy]/g, (letter) => Math.floor(digitOf(letter)).toString(16))
}

/** A larger request may fill a pool that outlives the run. The next run of the seed would then repeat ids from that pool. */
const RANDOM_BYTES_MAX = 64

/** The original checks the arguments. With a callback it returns nothing, and stays real. */
const randomBytes: Simulated = ({ random }, args, original) => {
  const filled = original(...args)
  if (!ArrayBuffer.isView(filled) || filled.byteLength > RANDOM_BYTES_MAX) return filled
  const bytes = new Uint8Array(filled.buffer, filled.byteOffset, filled.byteLength)
  for (const at of bytes.keys()) bytes[at] = random() * 256
  return filled
}

/** The original checks the arguments. With a callback it returns nothing, and stays real. */
const randomInt: Simulated = ({ random }, args, original) => {
  if (original(...args) === undefined) return undefined
  const [min, max] = (args[1] === undefined ? [0, args[0]] : args) as [number, number]
  return min + Math.floor(random() * (max - min))
}

const UUIDS: Functions = {
  randomUUID: (scope) => uuidOf(scope, 'xxxxxxxx-xxxx-4xxx-yxxx-xxxxxxxxxxxx'),
  randomUUIDv7: (scope) => {
    const time = unixMsOf(scope).toString(16).padStart(12, '0')
    return uuidOf(scope, `${time.slice(0, 8)}-${time.slice(8)}-7xxx-yxxx-xxxxxxxxxxxx`)
  },
}

/** Jest and Sinon also fake `nextTick` and `queueMicrotask`, whose callbacks would then wait for the test. */
const isFake = (call: unknown): boolean => 'clock' in Object(call)
const asMicrotask: Simulated = (scope, [callback, ...args]) =>
  void Promise.resolve()
    .then(() => void (callback as Call)(...args))
    .catch(scope.fail)

/** A module has two sets of exports, for `require` and for `import`. Fake timers may have replaced only the first. */
const MODULES: readonly (readonly [object, object, Functions])[] = [
  [timers, timersImports, TIMERS],
  [timersPromises, timersPromisesImports, PROMISED_TIMERS],
  [crypto, cryptoImports, { ...UUIDS, randomBytes, randomInt }],
  [process, processImports, { hrtime }],
]

/** Fake timers replace some of these objects, and a runtime may lack some. */
function objects(): readonly (readonly [object | undefined, Functions])[] {
  return [
    ...MODULES.map(([exports, , functions]) => [exports, functions] as const),
    [globalThis, TIMERS],
    [timersPromises.scheduler, SCHEDULER],
    [globalThis.AbortSignal, ABORT_SIGNAL],
    [Date, { now: unixMsOf }],
    ...[globalThis.performance, nodePerformance].map((clock) => [clock, PERFORMANCE] as const),
    [process.hrtime, { bigint: nanosecondsOf }],
    [globalThis.Temporal?.Now, TEMPORAL_NOW],
    [Math, { random: (scope) => scope.random() }],
    [isFake(process.nextTick) ? process : undefined, { nextTick: asMicrotask }],
    [isFake(globalThis.queueMicrotask) ? globalThis : undefined, { queueMicrotask: asMicrotask }],
    [globalThis.crypto, { ...UUIDS, getRandomValues: randomBytes }],
  ]
}

/** The functions and getters that this file has made. */
const replacements = new WeakSet<object>()
const undoes: (() => void)[] = []
let holders = 0

/** Keeps the replacements installed until the returned function is called. Runs may overlap. */
export function simulateGlobals(): () => void {
  holders++
  // A test may have installed or removed fake timers since an overlapping run began, so each run looks again.
  for (const [owner, functions] of objects())
    for (const [name, simulated] of Object.entries(functions)) if (owner) replaceFunction(owner, name, simulated)
  replaceDate()
  for (const clock of [globalThis.performance, nodePerformance])
    if (clock) replaceValue(clock, 'timeOrigin', SIM_EPOCH_MS)
  if (holders === 1) replaceImports()
  return () => {
    if (--holders > 0) return
    for (const undo of undoes.splice(0).reverse()) undo()
  }
}

function dispatching(original: Call, simulated: Simulated): Call {
  const replacement = new Proxy(original, {
    apply(_, self, args) {
      const scope = currentScope()
      if (scope === undefined) return Reflect.apply(original, self, args)
      return simulated(scope, args, (...given) => Reflect.apply(original, self, given))
    },
  })
  replacements.add(replacement)
  return replacement
}

/** A test that has stubbed a random function expects its own values, also in the workload. */
const isStubbedRandom = (name: string, call: object): boolean =>
  /random/i.test(name) && (Reflect.get(call, 'mock') !== undefined || 'isSinonProxy' in call)

function replaceFunction(owner: object, name: string, simulated: Simulated): void {
  const original = Reflect.get(owner, name)
  if (typeof original !== 'function' || replacements.has(original) || isStubbedRandom(name, original)) return
  redefine(owner, name, { value: dispatching(original, simulated), writable: true })
}

/** Outside a scope, the property keeps its value. Libraries compare `Date` by identity, so a proxy would disturb them. */
function replaceValue(owner: object, name: string, simulated: unknown): void {
  const current = Object.getOwnPropertyDescriptor(owner, name)
  if (current?.get !== undefined && replacements.has(current.get)) return
  const original = Reflect.get(owner, name)
  const get = (): unknown => (currentScope() === undefined ? original : simulated)
  function set(this: object, value: unknown): void {
    Object.defineProperty(this, name, { value, writable: true, configurable: true })
  }
  replacements.add(get)
  redefine(owner, name, { get, set })
}

function replaceDate(): void {
  const original = Date
  const nowMs = (): number => original.now()
  const simulated = new Proxy(original, {
    apply: () => String(new original(nowMs())),
    construct: (_, args, made) => Reflect.construct(original, args.length === 0 ? [nowMs()] : args, made),
  })
  replaceValue(globalThis, 'Date', simulated)
  if (original.prototype.constructor === original) replaceValue(original.prototype, 'constructor', simulated)
}

function redefine(owner: object, name: string, replacement: PropertyDescriptor): void {
  const before = Object.getOwnPropertyDescriptor(owner, name)
  Reflect.defineProperty(owner, name, { ...replacement, configurable: true, enumerable: before?.enumerable ?? false })
  undoes.push(() => {
    const now = Object.getOwnPropertyDescriptor(owner, name)
    // Whoever has replaced it since then is responsible for it.
    if (now?.value !== replacement.value || now?.get !== replacement.get) return
    if (before === undefined) Reflect.deleteProperty(owner, name)
    else Reflect.defineProperty(owner, name, before)
  })
}

function replaceImports(): void {
  const originals: Import[] = []
  const replaced: Import[] = []
  for (const [exports, imports, functions] of MODULES)
    for (const [name, simulated] of Object.entries(functions)) {
      const original = Reflect.get(imports, name)
      if (typeof original !== 'function' || replacements.has(original)) continue
      originals.push([exports, name, original])
      replaced.push([exports, name, dispatching(original, simulated)])
    }
  setImports(replaced)
  undoes.push(() => setImports(originals))
}
