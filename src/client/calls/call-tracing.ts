/**
 * Publishes the calls of an application on the tracing channel `hearsay:call` of `node:diagnostics_channel`. Each call
 * starts once, in the async context of its caller, and ends once. Tracers export what they see, so the context has no
 * value, result or credential. Without a subscriber, or without that module, a call runs as it is.
 */

import { HearsayError } from '../../core/errors.ts'
import { usableProcess } from './runtime-globals.ts'

/** The context of a call on the tracing channel `hearsay:call`. All events of one call get the same object. */
export interface TracedCall {
  /** The name of the method, such as `put`, `scan` or `counter.add`. */
  readonly operation: string
  /** The key or channel, including the prefix of a sub-store, or the name of a lease. */
  readonly key?: string
  /** For a call on several keys, their common prefix. */
  readonly prefix?: string
  /** The name of the embedded node, or of the node to which the client is connected. It is updated when the call ends. */
  readonly node: string | undefined
  /** Why the call has failed. */
  readonly error?: unknown
}

export type Subject = Pick<TracedCall, 'key' | 'prefix'>

/** Where calls go. */
export interface CallTarget {
  /** Missing if the calls are not the application's, such as those of a node's HTTP clients. They are not published. */
  readonly nodeName?: (() => string | undefined) | undefined
}

interface CallDescription extends Subject {
  readonly operation: string
  readonly target: CallTarget
}

/** Ends a call. Only its first use has an effect. */
export type EndTrace = (error?: unknown) => void
export type BeginTrace = () => EndTrace

interface TracingChannel {
  readonly hasSubscribers?: boolean
  tracePromise(run: () => Promise<void>, context: object): unknown
}

/** An address with a user or a query, in which a proxy may expect a password. */
const CONFIDENTIAL_ADDRESS = /wss?:\/\/.*[@?]/i

const channel = openChannel()

function openChannel(): TracingChannel | undefined {
  try {
    // An import would keep the client out of bundles for browsers.
    return usableProcess()?.getBuiltinModule('node:diagnostics_channel').tracingChannel('hearsay:call')
  } catch {
    // This runtime lacks the module, so nobody can subscribe.
    return undefined
  }
}

export function isTracing(): boolean {
  return channel?.hasSubscribers === true
}

/** Returns a function that publishes each call of `call`. `describe` sees the arguments before they are validated. */
export function traced<This, Args extends unknown[], Result>(
  call: (this: This, ...args: Args) => Promise<Result>,
  describe: NoInfer<(self: This, ...args: Args) => CallDescription>,
): typeof call {
  function tracedCall(this: This, ...args: Args): Promise<Result> {
    return isTracing() ? publishCall(call, describe, this, ...args) : call.apply(this, args)
  }
  // Packages such as `async` pass a callback to a function that is not an `AsyncFunction`. A real `async` wrapper would
  // cost each call a further promise.
  Object.setPrototypeOf(tracedCall, Object.getPrototypeOf(call))
  return Object.defineProperties(tracedCall, { name: { value: call.name }, length: { value: call.length } })
}

/** Separate from `tracedCall`, where a closure would make each call allocate its arguments. */
async function publishCall<This, Args extends unknown[], Result>(
  call: (this: This, ...args: Args) => Promise<Result>,
  describe: (self: This, ...args: Args) => CallDescription,
  self: This,
  ...args: Args
): Promise<Result> {
  return await publish(describe(self, ...args), () => call.apply(self, args))
}

/** The names of the methods of `T` that return a promise. */
export type AsyncMethod<T> = {
  [Name in keyof T]: T[Name] extends (...args: never[]) => Promise<unknown> ? Name : never
}[keyof T] &
  string

/** Replaces these methods of a class with ones that publish their calls. */
export function traceMethods<T extends object>(
  prototype: T,
  names: readonly AsyncMethod<T>[],
  describe: (self: T, name: string, firstArgument: unknown) => CallDescription,
): void {
  for (const name of names) {
    const method = prototype[name] as (this: T, ...args: unknown[]) => Promise<unknown>
    const value = traced(method, (self, first) => describe(self, name, first))
    Object.defineProperty(prototype, name, { value, writable: true, configurable: true })
  }
}

/** Starts a call that returns no promise, such as a scan. */
export function beginTrace(description: CallDescription): EndTrace {
  let end: EndTrace = () => {}
  if (!isTracing()) return end
  const ended = new Promise<void>((resolve, reject) => {
    end = (error) => (error === undefined ? resolve() : reject(error))
  })
  // The application gets the error from the call itself.
  publish(description, () => ended).catch(() => {})
  return end
}

async function publish<Result>({ target, ...call }: CallDescription, run: () => Promise<Result>): Promise<Result> {
  const { nodeName } = target
  if (nodeName === undefined) return await run()
  const context = { ...call, node: nodeName() }
  let result: Result | undefined
  let failure: unknown
  // The channel puts the outcome of this function into the context, so the caller's outcome bypasses it.
  const runForTracers = async (): Promise<void> => {
    try {
      result = await run()
    } catch (error) {
      failure = error
      throw redacted(error)
    } finally {
      context.node = nodeName() ?? context.node
    }
  }
  try {
    await channel?.tracePromise(runForTracers, context)
  } catch (error) {
    throw failure ?? error
  }
  return result as Result
}

/** The reason of a codec may quote the value, and that of a failed connection quotes the address. */
function redacted(error: unknown): unknown {
  if (!(error instanceof HearsayError)) return error
  const { code, message, maybeApplied } = error
  if (code === 'ERR_INVALID_VALUE') return new HearsayError(code, 'the codec has refused the value')
  if (!CONFIDENTIAL_ADDRESS.test(message)) return error
  return new HearsayError(code, 'the reason is omitted, because its address may contain a credential', { maybeApplied })
}
