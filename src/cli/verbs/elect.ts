/**
 * `hearsay elect`: runs a command on one machine of the cluster at a time. The command gets the fencing token, and is
 * terminated before another machine can acquire the lease.
 */

import { TIMEOUT_MS_DEFAULT, TIMEOUT_MS_MAX } from '../../client/calls/call-options.ts'
import { toMs } from '../../client/calls/time-span.ts'
import type { Client } from '../../client/client.ts'
import type { Lease, LeaseHolder } from '../../client/leases/lease.ts'
import { LEASE_MS_MAX, LEASE_MS_MIN } from '../../core/election/base/election-ports.ts'
import { HearsayError } from '../../core/errors.ts'
import { parseJson } from '../../core/model/json-text.ts'
import { moment } from '../../diagnosis/words.ts'
import { spanUpTo } from '../command/flags.ts'
import { defineVerb, usage, type Verb } from '../command/verb.ts'
import type { VerbIo } from '../command/verb-io.ts'
import { CLIENT_FLAGS, clientOf } from '../connection/node-client.ts'
import type { RunningCommand } from '../elect/running-command.ts'
import { forwardSignals, startCommand } from '../elect/start-command.ts'
import { EXIT, EXIT_BY_SIGNAL, type StopSignal } from '../io/exit-codes.ts'
import { plain } from '../terminal/style.ts'

/** The command gets SIGTERM, and then SIGKILL, when the remaining fraction of the lease falls below these values. */
const STOP_SHARE = 1 / 4
const KILL_SHARE = 1 / 10
const CHECK_MS = 50
/** The length of a state with a time of 13 digits. The voters always have room for a state that does not grow. */
const STATE_BYTES = 25

export const elect: Verb = defineVerb({
  name: 'elect',
  summary: 'Run a command on one machine at a time.',
  details:
    'Waits until this process holds the lease NAME, and then runs the command. When the command exits, the lease is released, and elect exits with the same code. A waiting machine then gets the lease and runs the command too. Write -- before the command.\n\nFor a cron job, set --once-in on each machine. When the command succeeds on one machine, the others exit with 0 without running it. If the command or its machine fails, the next machine runs it. Choose a period that is longer than the job takes, and shorter than the interval between runs.\n\nIf the lease cannot be renewed, the command receives SIGTERM, and SIGKILL before the lease expires (on Windows it is killed at once). This process then competes again. The environment variable HEARSAY_FENCE contains the fencing token, a number that increases with each holder. Pass it to every system that the command writes to, and have that system reject lower tokens.',
  operands: [
    { name: 'NAME', describe: 'name of the lease' },
    { name: 'COMMAND', describe: 'the command with its arguments', many: true },
  ],
  flags: {
    onceIn: {
      type: 'string',
      describe: 'skip the command if a successful run started within this period on any machine, such as 12h',
      parse: spanUpTo(TIMEOUT_MS_MAX),
    },
    lease: {
      type: 'string',
      default: '10s',
      describe: 'how long the lease lasts without renewal, from 2s to 60s; use the same value on all machines',
    },
    ...CLIENT_FLAGS,
    timeout: {
      type: 'number',
      least: 0,
      most: TIMEOUT_MS_MAX,
      isSpan: true,
      // HEARSAY_TIMEOUT is meant for requests, and must not limit the wait for a lease.
      isTypedOnly: true,
      describe:
        'maximum wait for the lease, as in 5m, or 0 to run only if it is free (default: the time of --once-in, or no limit)',
    },
  },
  hints: { ERR_OVERLOADED: '`hearsay doctor` shows whether too many leases are in use; retry later' },
  isShellOnly: true,
  examples: [
    ['hearsay elect scheduler -- node scheduler.js', 'the scheduler runs on one machine at a time'],
    ['hearsay elect report --once-in 12h -- ./report', 'a nightly job in the crontab of each machine'],
  ],
  run: async (args, [name = '', ...command], io) => {
    const askedMs = Date.now()
    const leaseMs = toMs('--lease', args.lease, Number.MAX_SAFE_INTEGER)
    if (leaseMs < LEASE_MS_MIN || leaseMs > LEASE_MS_MAX)
      throw usage(`--lease must be from 2s to 60s, not ${args.lease}`)
    const { onceIn: onceInMs } = args
    const client = await clientOf({ ...args, timeout: TIMEOUT_MS_DEFAULT, isPatient: true }, io)
    const stopped = new AbortController()
    const signals: StopSignal[] = []
    const codeAfter = ([first = 'SIGTERM']: readonly StopSignal[]): number => EXIT_BY_SIGNAL[first]
    let group: RunningCommand | undefined
    io.onStop((signal) => {
      signals.push(signal)
      stopped.abort()
      group?.kill(signals.length === 1 ? signal : 'SIGKILL')
    }, 'twice')
    forwardSignals(() => group, io)
    try {
      for (;;) {
        // cron mails all output, and it is normal for another machine to run the job.
        const endNotices = onceInMs === undefined || io.stderr.isTerminal ? noticeWaiting(client, name, io) : undefined
        const onNoVoters = ({ message }: HearsayError): void => {
          endNotices?.()
          io.tell(`hearsay: waiting for the lease ${plain(name)}: ${plain(message)}`)
        }
        const options = { leaseMs, timeout: args.timeout ?? onceInMs, signal: stopped.signal, onNoVoters }
        const lease = await client.acquire(name, options).finally(endNotices)
        try {
          if (signals.length > 0) return codeAfter(signals)
          if (onceInMs !== undefined && hasRun(lease, askedMs, onceInMs, io)) return EXIT.ok
          if (onceInMs !== undefined && !(await reserveState(lease))) continue
          if (signals.length > 0) return codeAfter(signals)
          const beganMs = Date.now()
          const env = { ...process.env, HEARSAY_FENCE: String(lease.token) }
          group = startCommand(command, env, io)
          const { code, hadToStop } = await supervise(group, lease, leaseMs, io)
          // After a signal to this process, its command must not begin again.
          if (signals.length > 0) return signals.length === 1 ? code : codeAfter(signals)
          if (hadToStop) continue
          if (code === EXIT.ok && onceInMs !== undefined) await saveRun(lease, beganMs, io)
          return code
        } finally {
          group = undefined
          await lease.release()
        }
      }
    } catch (error) {
      if (signals.length === 0) throw error
      return codeAfter(signals)
    }
  },
})

/**
 * Whether another invocation has already run the job. Each machine uses its own clock, as its cron does. A recorded run
 * in the far future stems from a wrong clock, and must not block the job for years.
 */
function hasRun(lease: Lease<Uint8Array>, askedMs: number, onceInMs: number, io: VerbIo): boolean {
  const beganMs = latestRun(lease)
  if (Math.abs(askedMs - beganMs) >= onceInMs) return false
  if (io.stderr.isTerminal) io.tell(`hearsay: ${plain(lease.name)} ran already, at ${moment(beganMs)}`)
  return true
}

/**
 * The start time of the command's last successful run, in Unix ms by the clock of its machine. The voters store it as
 * the state of the lease. Throws `ERR_NOT_ALLOWED` if another program has saved its state under this name.
 */
function latestRun({ name, state }: Lease<Uint8Array>): number {
  if (state === undefined) return Number.NEGATIVE_INFINITY
  const { beganMs } = (parseJson(Buffer.from(state).toString()) ?? {}) as { readonly beganMs: number }
  if (Number.isFinite(beganMs)) return beganMs
  throw new HearsayError('ERR_NOT_ALLOWED', `another program keeps its state under the lease ${name}: use another name`)
}

function stateOfRun(beganMs: number): Uint8Array {
  return Buffer.from(JSON.stringify({ beganMs }).padEnd(STATE_BYTES))
}

/**
 * Before the first run, saves one that lies far in the past. This throws if the voters have no room for a further state,
 * in which case every invocation would run the job. Returns false if the lease was lost meanwhile.
 */
async function reserveState(lease: Lease<Uint8Array>): Promise<boolean> {
  try {
    if (lease.state === undefined) await lease.save(stateOfRun(0))
    return true
  } catch (error) {
    if ((error as HearsayError).code !== 'ERR_LEASE_LOST') throw error
    return false
  }
}

async function saveRun(lease: Lease<Uint8Array>, beganMs: number, io: VerbIo): Promise<void> {
  await lease.save(stateOfRun(beganMs)).catch(({ code, message }: HearsayError) => {
    const isRefused = code === 'ERR_LEASE_STATES_FULL' || code === 'ERR_OVERLOADED'
    const why = isRefused ? plain(message) : 'too few voters know that the command has succeeded'
    io.tell(`hearsay: ${why}: another machine may run ${plain(lease.name)} again`)
  })
}

/** Waits for the command to exit. If the lease is not renewed, stops the command before the lease expires. */
async function supervise(
  group: RunningCommand,
  lease: Lease,
  leaseMs: number,
  io: VerbIo,
): Promise<{ readonly code: number; readonly hadToStop: boolean }> {
  let hadToStop = false
  const check = setInterval(() => {
    if (lease.leftMs >= leaseMs * STOP_SHARE) return
    if (!hadToStop) io.tell(`hearsay: the lease ${plain(lease.name)} cannot be renewed: the command must stop`)
    if (lease.leftMs < leaseMs * KILL_SHARE) group.kill('SIGKILL')
    else if (!hadToStop) group.kill('SIGTERM')
    hadToStop = true
  }, CHECK_MS)
  try {
    return { code: await group.ended(), hadToStop }
  } finally {
    clearInterval(check)
  }
}

/** The delay before a wait is reported. Acquiring a free lease takes less. */
const NOTICE_MS = 3_000

/** Prints why the command is still waiting whenever the reason changes. Returns a function that stops the notices. */
function noticeWaiting(client: Client<Uint8Array>, name: string, io: VerbIo): () => void {
  const over = new AbortController()
  let leader: LeaseHolder | undefined
  let reported = ''
  const follow = async (): Promise<void> => {
    for await (const next of client.watchLease(name, { signal: over.signal })) leader = next
  }
  // The call for the lease itself reports errors.
  follow().catch(() => {})
  let seen = ''
  const timer = setInterval(() => {
    const reason = reasonOf(client, leader)
    // Report a reason only when it is seen twice, because the lease may just be passing to the next holder.
    const isSteady = reason === seen
    seen = reason
    if (!isSteady || reason === reported) return
    reported = reason
    io.tell(`hearsay: waiting for the lease ${plain(name)}: ${reason}`)
  }, NOTICE_MS / 2)
  return () => {
    clearInterval(timer)
    over.abort()
  }
}

function reasonOf({ status }: Client<Uint8Array>, leader: LeaseHolder | undefined): string {
  if (status !== 'open') return 'no node answers'
  return leader?.node === undefined ? 'the voters do not grant it yet' : `${plain(leader.node)} holds it`
}
