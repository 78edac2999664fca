/** The access to `process` for code that also runs in browsers and edge runtimes. */

/** Returns `undefined` in browsers, and in the Edge runtime of Next.js, whose imitation logs or throws at each use. */
export function usableProcess(): NodeJS.Process | undefined {
  return 'EdgeRuntime' in globalThis ? undefined : globalThis.process
}
