/** Measures CPU time, which depends much less on the load of the machine than elapsed time does. */

/** The time that all threads of the process have used, including those in which V8 compiles and collects garbage. */
export function cpuSeconds(): number {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1_000_000
}
