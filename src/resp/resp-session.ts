/**
 * The connection of one Redis client. Commands run in the order in which they arrive, and replies are sent in the same
 * order. The session applies backpressure: it stops reading commands while the client is not reading its replies, or
 * while many of its writes are waiting for the disk.
 */

import { mayWrite, notAllowed, type Rights } from '../access/rights.ts'
import { SMALL_BYTES } from '../budget/budget-size.ts'
import type { ConnectionAccount, Holder } from '../budget/connection-account.ts'
import { MessageQueue } from '../budget/message-queue.ts'
import { invariant } from '../core/errors.ts'
import type { Change } from '../core/model/write-request.ts'
import { detachedValue } from '../core/store/table/detached-values.ts'
import { ELEMENT_WRITE_BYTES } from '../core/values/element-cost.ts'
import type { WriteReply } from './command-batch.ts'
import { CommandMemory, RETRY_LATER } from './command-memory.ts'
import { readTargetOf, scopeOf } from './command-scope.ts'
import { incrementedKey, writesZero } from './counter-start.ts'
import type { Draft } from './draft.ts'
import { KeyRefresh } from './key-refresh.ts'
import { Keyspace } from './keyspace.ts'
import { OrderedReplies, type ReplySlot } from './ordered-replies.ts'
import type { Subscriber } from './pubsub/channels.ts'
import { Subscriptions } from './pubsub/subscriptions.ts'
import { BUFFER_BYTES, type Reply, ReplyWriter } from './reply-writer.ts'
import { type Args, type Parsed, RequestParser } from './request-parser.ts'
import { RespAccess } from './resp-access.ts'
import { ALLOWED_LOCALLY, errorText, isSafeToResend, RespError } from './resp-error.ts'
import type { RespLink, RespShared } from './resp-shared.ts'
import { SessionDrain } from './session-drain.ts'
import { SessionWrites } from './session-writes.ts'
import { commandTooLarge, SizeRefusal, sizeAdviceFor, valueTooLarge } from './size-refusal.ts'
import { type Execution, Transaction } from './transaction.ts'
import { checkLimits, rewritingChangesOf, weighCopiedElements, weighNamedElements } from './transaction-limits.ts'
import { isWrite, type PlannedWrite, planOf, repeatedBytesOf, writesOf } from './transaction-plan.ts'
import { estimateSize } from './transaction-size.ts'
import { checkRoomForElements, checkSize, turnWeightMax } from './write-parts.ts'

/** The session stops reading commands when more replies than this are waiting for writes. */
const WAITING_MAX = 16_384
/** It also stops when the pending writes exceed this size. */
const WRITING_BYTES_MAX = 4 * 1024 * 1024
/** The memory overhead of a command that is waiting for the log. */
const WAITING_COMMAND_BYTES = 128
/** The maximum size of the replies of one transaction, or of those queued after a pending write. */
const REPLY_BYTES_MAX = 64 * 1024 * 1024
/** Commands with short replies, which belong to the effect of a transaction although they write no key. */
const ACCOMPANIES_WRITES = /^(select|s?publish)$/
/** How much of an unknown command, and of its arguments, is quoted in the error. */
const SHOWN_CHARS_MAX = 128

export interface CommandDefinition {
  /** The number of arguments, including the command name. A negative arity −n means at least n. */
  readonly arity: number
  /**
   * The `respAllow` permission that the command requires: `local` if it is atomic only among the clients of one node,
   * and `flush` if it deletes everything. `flushOfShared` requires `flush` only in database 0, whose keys other
   * programs may share.
   */
  readonly needs?: 'local' | 'flush' | 'flushOfShared'
  /** For an unsupported command, the error that explains why and what to use instead. */
  readonly refusal?: string
  /** Runs immediately instead of being queued between `MULTI` and `EXEC`. */
  readonly isImmediate?: boolean
  /** Without options, it may be batched with adjacent commands of the same name. */
  readonly joins?: boolean
  /** Allowed before the client has logged in. */
  readonly isOpen?: boolean
  /** Allowed while a RESP2 client has subscriptions. */
  readonly isForSubscribers?: boolean
  /** Flags as Redis names them, for `COMMAND INFO`. */
  readonly flags?: readonly string[]
  /** The positions of its key arguments, as in `COMMAND INFO`. A `last` of −1 means the last argument. */
  readonly keys?: readonly [first: number, last: number, step: number]
  /** Throws if the command must not be queued after `MULTI`, which discards the whole transaction. */
  checkQueued?(session: RespSession, args: Args): void
  /** For a script, all changes that it may make in this database. `EXEC` needs them before it runs. */
  possibleChanges?(session: RespSession, args: Args, keys: Keyspace): readonly Change[]
  /** Runs the command. An error that it throws becomes the reply. */
  run(session: RespSession, args: Args): void
}

export type CommandTable = Readonly<Record<string, CommandDefinition>>

/** A command of a transaction. */
export interface Queued {
  readonly name: string
  readonly definition: CommandDefinition
  readonly args: Args
}

/** The commands with which clients connect, and then wait until `INFO` no longer reports `loading`. */
const HANDSHAKE: ReadonlySet<string> = new Set(['hello', 'auth', 'client', 'select', 'info', 'ping', 'reset', 'quit'])

export class RespSession implements Subscriber, Holder {
  readonly protocol = 'redis'
  /** Reading ahead could reach the end of the stream, after which the waiting commands have only a limited time. */
  readonly readsAhead = false
  readonly memory: CommandMemory
  readonly id: number
  readonly shared: RespShared
  readonly link: RespLink
  readonly access: RespAccess
  /** The keys of the selected database. */
  keys: Keyspace
  readonly subscriptions: Subscriptions
  readonly transaction: Transaction = new Transaction()
  readonly writes: SessionWrites
  /** All clients of the port, for `CLIENT LIST`. */
  readonly all: ReadonlySet<RespSession>
  readonly closeListeners: Set<() => void> = new Set()
  name = ''
  library = { name: '', version: '' }
  /** False if the client's initial `SELECT` failed. It must not then use database 0 by mistake. */
  hasDatabase = true
  hasUsedKeys = false
  /** Which replies `CLIENT REPLY` has suppressed. */
  silence: 'none' | 'next' | 'all' = 'none'
  /** While this is set, commands use the draft instead of the store, and reply to its writer. */
  draft: Draft | undefined = undefined
  execution: Execution | undefined
  readonly #account: ConnectionAccount
  readonly #replies: OrderedReplies
  readonly #parser: RequestParser
  readonly #commands: ReadonlyMap<string, CommandDefinition>
  #isClosing = false
  #drain: SessionDrain | undefined
  #hasInputEnded = false
  #isPaused = false
  /** The number of blocking commands that have not replied yet. */
  #blocks = 0
  #isRunning = false
  /** The memory of the running command's arguments. For `EXEC`, this includes the queued commands. */
  #argumentBytes = 0
  /** The size of the replies that were still unsent when the running command began. */
  #earlierBytes = 0
  /** A command that will be retried after `RETRY_LATER`, and the size of its arguments. */
  #postponed: { readonly parsed: Parsed; readonly bytes: number } | undefined
  /** While a transaction runs: the weight of the elements in its arguments, and of those that it has reserved so far. */
  #changedWeight = 0
  /** Caches the decoded name of the previous command. The parser returns the same object if the name is repeated. */
  #latestWord: Buffer | undefined
  #latestName = ''
  readonly #messages: MessageQueue
  readonly #refresh: KeyRefresh

  constructor(
    id: number,
    link: RespLink,
    account: ConnectionAccount,
    shared: RespShared,
    all: ReadonlySet<RespSession>,
    commands: ReadonlyMap<string, CommandDefinition>,
  ) {
    this.id = id
    this.link = link
    this.shared = shared
    this.all = all
    this.#account = account
    this.memory = new CommandMemory(account, shared)
    this.#messages = new MessageQueue(account)
    this.#refresh = new KeyRefresh(shared)
    this.#commands = commands
    this.access = new RespAccess(shared, link.remote, () => link.cut())
    this.keys = new Keyspace(shared, this)
    this.subscriptions = new Subscriptions(shared.channels, this)
    this.#replies = new OrderedReplies(
      shared.timers,
      (bytes) => link.send(bytes),
      () => account.update(),
      (bytes) => {
        if (this.#isRunning) this.memory.checkReply(this.#replies.bytes - this.#earlierBytes, bytes)
      },
    )
    this.writes = new SessionWrites({
      ...shared,
      replies: this.#replies,
      keys: () => this.keys,
      hasTimesAhead: () => shared.api.reads.hasTimesAhead,
      isMerged: (key) => shared.api.reads.isMerged(key),
      fill: (slot, version, reply, commands) => this.#fill(slot, version, reply, commands),
    })
    this.#parser = new RequestParser(shared.api.valueBytesMax)
    account.holder = this
  }

  get writer(): ReplyWriter {
    return this.draft === undefined ? this.#replies.writer : this.draft.writer
  }

  /** Whether `EXEC` is running. Each command must then see the writes of earlier commands, and none of later ones. */
  get isExecuting(): boolean {
    return this.execution !== undefined
  }

  get rights(): Rights {
    return this.access.rights
  }

  /** Whether a command waits, for example for other nodes. */
  get isBlocked(): boolean {
    return this.#blocks > 0
  }

  /** Whether replies can no longer reach the client. */
  get isDisconnected(): boolean {
    return this.#account.isClosed
  }

  get stateBytes(): number {
    const nameBytes = this.name.length + this.library.name.length + this.library.version.length
    return nameBytes + this.subscriptions.bytes + this.transaction.watchedBytes
  }

  get arrivingBytes(): number {
    const waitingBytes = (this.#postponed?.bytes ?? 0) + (this.#drain?.lateBytes ?? 0)
    return this.#parser.heldBytes + this.transaction.queuedBytes + waitingBytes
  }

  get workingBytes(): number {
    const commands = this.#replies.waiting + this.writes.joinedCommands
    const commandBytes = this.#account.isClosed ? 0 : WAITING_COMMAND_BYTES * commands
    // Writes and blocked commands continue after their client has gone.
    return this.writes.waitingBytes + this.memory.bytes + commandBytes
  }

  get unsentBytes(): number {
    return this.#replies.bytes
  }

  get hasWaitingRequests(): boolean {
    return !this.#isClosing && (this.#isPaused || this.isBlocked)
  }

  frame(chunk: Buffer): void {
    if (this.#isClosing) return
    if (this.#drain === undefined) this.#parser.push(chunk)
    else this.#drain.setAside(chunk)
    if (this.#isRequestTooLarge()) this.#parser.dropCommand()
    this.#run()
  }

  /** Whether a command or transaction that is larger than any single write has outgrown the budget. */
  #isRequestTooLarge(): boolean {
    return this.arrivingBytes > this.shared.budget.frameBytesMax && !this.memory.fits(this.shared.api.valueBytesMax)
  }

  /** The client sends nothing more, but may still read the replies, as `nc -N` does. */
  inputEnded(): void {
    this.#hasInputEnded = true
    this.#run()
  }

  closed(): void {
    this.#isClosing = true
    this.access.close()
    this.subscriptions.keep(() => false)
    for (const listener of this.closeListeners) listener()
    this.#drain?.finish()
  }

  /** Answers the commands that have arrived, and closes the connection. Resolves after the last reply. */
  drain(): Promise<void> {
    this.#drain ??= new SessionDrain()
    if (this.isDisconnected) this.#drain.finish()
    else this.#run()
    return this.#drain.finished
  }

  /** Like `drain`, but answers only the commands that are already running. */
  stopCommands(): void {
    this.#isClosing = true
    void this.drain()
  }

  #run(): void {
    // Libraries pass an error reply on to the application, but wait for a server that has closed the connection.
    const isNodeStopping = this.shared.api.notReady !== undefined
    if (isNodeStopping) this.#isClosing = true
    while (!this.#isClosing && !this.#isPaused && this.#blocks === 0) {
      this.#parser.isTrusted = this.access.isAdmitted
      this.#isPaused = this.#isBusy(1)
      const parsed = this.#isPaused ? undefined : this.#nextCommand()
      if (parsed === undefined) {
        if (this.#continueDrain()) continue
        break
      }
      this.#receive(parsed)
      this.#refresh.commandEnded()
      if (!this.transaction.isOpen) this.#account.requestServed()
      if (this.#replies.bytes > BUFFER_BYTES) this.#replies.flush()
    }
    if (this.#hasInputEnded && !this.hasWaitingRequests) this.#isClosing = true
    if (!this.hasWaitingRequests && !this.#parser.isWithinCommand) this.#refresh.sessionIdle()
    this.#parser.trim()
    this.keys.forgetLatestArg()
    this.writes.end()
    this.shared.counts.measure(undefined)
    this.#replies.flush()
    this.#endIfAnswered()
  }

  /**
   * Closes a draining session that has run out of commands, unless a command or transaction is incomplete, since
   * libraries cannot resend a part of one. Returns true if it has passed further input to the parser.
   */
  #continueDrain(): boolean {
    if (this.#drain === undefined || this.hasWaitingRequests) return false
    const { isOpen, watched } = this.transaction
    const needsInput = this.#parser.isWithinCommand || isOpen || watched.size > 0
    if (!needsInput) {
      this.#isClosing = true
      return false
    }
    const chunk = this.#drain.takeChunk()
    if (chunk !== undefined) this.#parser.push(chunk)
    return chunk !== undefined
  }

  #nextCommand(): Parsed | undefined {
    if (this.#blockIfRewritesPause() || this.#blockIfUnreadable()) return undefined
    const postponed = this.#postponed?.parsed
    this.#postponed = undefined
    return postponed ?? this.#parser.next()
  }

  /**
   * If the next command reads a large value that is still being merged or indexed, blocks the session until the value
   * is readable, and returns true.
   */
  #blockIfUnreadable(): boolean {
    const { reads } = this.shared.api
    const next = reads.isReadable('values') ? undefined : (this.#postponed?.parsed ?? this.#parser.peek())
    if (typeof next !== 'object' || !('args' in next)) return false
    const scope = scopeOf(next.args, this.transaction.queued, this.keys)
    if (reads.isReadable(scope)) return false
    this.#blocks++
    reads.whenReadable(scope, this.#unblock)
    return true
  }

  #blockIfRewritesPause(): boolean {
    const { rewrites } = this.shared.budget
    if (!rewrites.isPaused || !this.#mayRewriteNext()) return false
    this.#blocks++
    rewrites.wait(this.#unblock)
    return true
  }

  /** Reads, and writes of plain values without a history, need not wait for the rewrites of other clients. */
  #mayRewriteNext(): boolean {
    const next = this.#postponed?.parsed ?? this.#parser.peek()
    if (typeof next !== 'object' || !('args' in next)) return false
    const name = String(next.args[0]).toLowerCase()
    if (name === 'exec' || name.startsWith('eval')) return true
    if (!this.#commands.has(name)) return false
    const writes = writesOf([this.toQueued(next.args)], this.keys)
    const { reads } = this.shared.api
    return writes.some(({ keys }) => keys.some((key) => reads.isMerged(key) || reads.isRecorded(key)))
  }

  readonly #unblock = (): void => {
    this.#blocks--
    this.#run()
  }

  /** A client that quits still gets the replies to its writes. */
  #endIfAnswered(): void {
    if (!this.#isClosing || this.#replies.waiting > 0) return
    this.link.end()
    this.#drain?.finish()
  }

  /**
   * Whether the session must pause, because of unsent output or because its pending writes exceed `part` (0 to 1) of
   * their limits.
   */
  #isBusy(part: number): boolean {
    const { waitingBytes, joinedCommands } = this.writes
    const hasTooMany = this.#replies.waiting + joinedCommands > part * WAITING_MAX
    const isBacklogged = hasTooMany || waitingBytes > part * WRITING_BYTES_MAX
    // The reply to `UNSUBSCRIBE` must not overtake the messages before it.
    return isBacklogged || !this.#messages.isEmpty || !this.#account.mayServe()
  }

  /** Continues once the client has read enough of its replies. */
  resume(): void {
    this.#messages.resume()
    if (!this.#isPaused || this.#isClosing || this.#isBusy(0.5)) return
    this.#isPaused = false
    this.#run()
  }

  #receive(parsed: Parsed): void {
    if (parsed === 'close') this.#isClosing = true
    else if ('fatal' in parsed) {
      this.writer.error(`ERR Protocol error: ${parsed.fatal}`)
      this.#isClosing = true
    } else {
      this.writer.isMuted = this.silence !== 'none'
      if (this.silence === 'next') this.silence = 'none'
      this.#isRunning = true
      this.#earlierBytes = this.#replies.bytes
      this.#runCommand(parsed.args, parsed.isTooLong, parsed.oversizedBytes)
      this.#isRunning = false
      this.#messages.resume()
    }
  }

  #runCommand(args: Args, isTooLong: boolean, oversizedBytes?: number): void {
    const [word] = args
    const isRepeated = word !== undefined && word === this.#latestWord
    const name = isRepeated ? this.#latestName : (word?.toString('latin1').toLowerCase() ?? '')
    const known = this.#commands.get(name)
    // An unknown name may be as long as a value, and an idle client would retain it outside the budget.
    this.#latestWord = known === undefined ? undefined : word
    this.#latestName = known === undefined ? '' : name
    if (!isRepeated || known?.joins !== true || args.length !== Math.abs(known.arity)) this.writes.end()
    const { length } = this.writer
    const counts = known && this.shared.counts.of(name)
    let isAccepted = false
    try {
      if (oversizedBytes !== undefined) throw valueTooLarge(oversizedBytes, this.shared.api.valueBytesMax)
      if (isTooLong) throw commandTooLarge()
      const definition = this.#checkCommand(name, known, args)
      this.#checkUnsentReplies(name, definition, args)
      if (!this.transaction.isOpen || definition.isImmediate === true) {
        isAccepted = true
        this.shared.counts.measure(counts)
        this.writes.runningCounts = counts
        if (counts !== undefined) counts.calls++
        this.memory.isRepeatable = !this.isExecuting && definition.flags?.includes('readonly') === true
        this.#argumentBytes = sizeOfArgs(args) + this.transaction.queuedBytes
        definition.run(this, args)
      } else {
        definition.checkQueued?.(this, args)
        const exceedsHeap = this.transaction.executionBytes > this.shared.budget.turnBytesMax
        if (exceedsHeap || this.#isRequestTooLarge())
          throw new SizeRefusal('ERR the transaction is too large for the memory of this node')
        this.transaction.add(args)
        this.writer.simple('QUEUED')
      }
    } catch (error) {
      this.writer.truncate(length)
      if (error === RETRY_LATER) {
        if (counts !== undefined) counts.calls--
        this.#postpone(args)
      } else {
        if (!isAccepted) this.transaction.markFailed()
        if (counts !== undefined) counts[isAccepted ? 'failed' : 'rejected']++
        this.#writeError(this.writer, error)
      }
    }
    this.memory.end(this.isBlocked)
  }

  /** The replies of a transaction are buffered until it ends. Its writes must run even if its reads cannot. */
  #checkUnsentReplies(name: string, definition: CommandDefinition, args: Args): void {
    if (this.isExecuting) {
      if (isWrite({ name, definition, args }) || ACCOMPANIES_WRITES.test(name)) return
      // Short replies between writes never fill a buffer, so the writer does not check them.
      this.memory.checkReply(this.#replies.bytes - this.#earlierBytes, 0)
    }
    if (this.#replies.bytes > REPLY_BYTES_MAX) throw new RespError('ERR the replies are larger than 64 MiB')
  }

  #postpone(args: Args): void {
    this.#postponed = { parsed: { args, isTooLong: false }, bytes: sizeOfArgs(args) }
    // `CLIENT REPLY SKIP` must apply to the retry.
    if (this.writer.isMuted && this.silence === 'none') this.silence = 'next'
    this.#isPaused = true
  }

  #writeError(writer: ReplyWriter, error: unknown): void {
    const text = errorText(error)
    this.shared.counts.addError(text)
    this.#warnIfTooLarge(error)
    writer.error(text)
  }

  #warnIfTooLarge(error: unknown): void {
    const advice = sizeAdviceFor(error)
    if (advice === undefined) return
    const fields = { remote: this.link.remote, reply: errorText(error).replace(`: ${advice}`, '') }
    this.shared.warnings.warn(advice, fields, `A Redis command was refused for its size: ${advice}`)
  }

  /** Throws the reason if the client may not run the command now. */
  #checkCommand(name: string, definition: CommandDefinition | undefined, args: Args): CommandDefinition {
    if (!this.access.isAdmitted && definition?.isOpen !== true) throw new RespError('NOAUTH Authentication required.')
    if (definition === undefined) throw unknownCommand(args)
    const { arity, refusal, needs, flags, isForSubscribers } = definition
    if (refusal !== undefined) throw new RespError(refusal)
    if (arity > 0 ? args.length !== arity : args.length < -arity)
      throw new RespError(`ERR wrong number of arguments for '${name}' command`)
    if (this.access.notReady !== undefined && !HANDSHAKE.has(name)) throw this.access.notReady
    if (needs === 'local') this.mustAllowLocal(name)
    const needsFlush = needs === 'flush' || (needs === 'flushOfShared' && this.keys.database === 0)
    if (needsFlush && !this.shared.options.allowsFlush)
      throw refused(name, 'it deletes keys on all nodes. Allowed with respAllow: flush')
    if (flags?.includes('readonly') || flags?.includes('write')) {
      const { notReady, reads } = this.shared.api
      if (notReady !== undefined) throw notReady
      if (!this.hasDatabase) throw new RespError('ERR DB index is out of range')
      if (reads.isTimeDisputed && flags.includes('readonly')) reads.checkNow(readTargetOf(args, this.keys))
      this.hasUsedKeys = true
      if (this.transaction.isOpen && flags.includes('denyoom')) this.#checkMemoryLimit()
    }
    if ((needs === 'flush' || needs === 'flushOfShared') && this.transaction.isOpen)
      throw new RespError(`ERR ${name.toUpperCase()} inside MULTI is not allowed`)
    if (this.writer.version === 2 && this.subscriptions.size > 0 && isForSubscribers !== true)
      throw new RespError(
        `ERR Can't execute '${name}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context`,
      )
    return definition
  }

  /**
   * Throws at the memory limit. The whole transaction is then refused, since it might otherwise delete a value and fail
   * to replace it.
   */
  #checkMemoryLimit(): void {
    const refusal = this.shared.api.refusalOfGrowth()
    if (refusal !== undefined) throw refusal
  }

  /** Throws unless the node allows commands that are atomic among its own clients only. */
  mustAllowLocal(what: string): void {
    if (this.shared.options.allowsLocal) return
    throw refused(what, `another node may take the same key at the same time. ${ALLOWED_LOCALLY}`)
  }

  /** Whether the running `SET NX` initializes a counter instead of acquiring a lock. */
  startsCounter(args: Args): boolean {
    if (!writesZero(args) || this.draft !== undefined) return false
    if (this.execution !== undefined) return this.execution.incremented.has(String(args[1]))
    const next = this.#parser.peek()
    return typeof next === 'object' && 'args' in next && incrementedKey(next.args) === String(args[1])
  }

  /** Call this before rejecting a command because its key exists. It may abandon the command, and retry it later. */
  refreshIfStale(key: string): void {
    if (this.isExecuting || this.draft !== undefined || !this.#refresh.isNeeded) return
    this.#blocks++
    this.#refresh.fetch(key, () => {
      this.#isPaused = false
      this.#unblock()
    })
    throw RETRY_LATER
  }

  toQueued(args: Args): Queued {
    const name = String(args[0]).toLowerCase()
    const definition = this.#commands.get(name)
    invariant(definition !== undefined, 'a transaction queues only known commands')
    return { name, definition, args }
  }

  /** Runs the commands of a transaction on this node, in one turn and without the voters. */
  executeHere(commands: readonly Queued[], incremented: ReadonlySet<string | undefined>): void {
    const writes = writesOf(commands, this.keys)
    const written = writes.flatMap(({ keys }) => keys)
    try {
      if (!written.every((key) => mayWrite(this.rights, key))) throw notAllowed('writing one of these keys')
      this.execution = { ...this.#admitWrites(writes), incremented, rewriteBytes: 0 }
    } catch (cause) {
      throw new RespError(`EXECABORT Transaction discarded because of: ${errorText(cause)}`, { cause })
    }
    try {
      const { execution } = this
      this.writer.array(commands.length)
      execution.batch.run(() => {
        for (const { args } of commands) this.#runCommand(args, false)
        // The last commands may still be in an open batch, which belongs to the transaction too.
        this.writes.end()
      })
    } finally {
      this.execution = undefined
    }
  }

  /** Throws if the node might refuse one of the writes of a transaction, or lacks the memory to make them in one turn. */
  #admitWrites(writes: readonly PlannedWrite[]): Pick<Execution, 'batch' | 'prefersMarkers'> {
    const { api, budget } = this.shared
    for (const write of writes) checkLimits(write, api)
    const namedWeight = weighNamedElements(writes)
    const roomBytes = (turnWeightMax(budget) - namedWeight) * ELEMENT_WRITE_BYTES
    const { prefersMarkers, bytes } = api.reads.planRewrite(rewritingChangesOf(writes), roomBytes)
    this.#changedWeight = namedWeight + bytes / ELEMENT_WRITE_BYTES
    let weight = this.#changedWeight
    checkRoomForElements(weight, budget)
    for (const copied of weighCopiedElements(writes, api.reads)) {
      weight += copied
      checkRoomForElements(weight, budget)
    }
    const changesOf = ({ name, args, source }: PlannedWrite): readonly Change[] | undefined =>
      this.#commands.get(name)?.possibleChanges?.(this, args, source)
    const estimate = estimateSize(writes, api.reads, { prefersMarkers, changesOf })
    checkSize(estimate.size)
    checkRoomForElements(weight + estimate.unnamedWeight, budget)
    const batch = api.admitBatch(planOf(writes, api.reads))
    const repeatedBytes = repeatedBytesOf(writes, api.reads)
    if (repeatedBytes > budget.frameBytesMax) this.memory.mustFit(repeatedBytes, 'the values of the transaction need')
    return { batch, prefersMarkers }
  }

  /** Throws unless this turn has room to change additional elements of this total weight. */
  reserveChanges(weight: number): void {
    const total = weight + (this.isExecuting ? this.#changedWeight : 0)
    checkRoomForElements(total, this.shared.budget)
    this.#changedWeight = total
  }

  /** Runs a command of a transaction on the draft. Its error becomes its reply. */
  runOnDraft({ definition, args }: Queued): void {
    const { writer } = this
    const { length } = writer
    if (length > REPLY_BYTES_MAX) throw new RespError('EXECABORT the replies are larger than 64 MiB')
    try {
      definition.run(this, args)
    } catch (error) {
      writer.truncate(length)
      this.#warnIfTooLarge(error)
      writer.error(errorText(error))
    }
  }

  /** Restores the state of a new connection. */
  reset(): void {
    this.transaction.clear()
    this.subscriptions.keep(() => false)
    this.access.logIn(undefined)
    this.name = ''
    this.keys = this.keys.in(0)
    this.hasDatabase = true
    this.hasUsedKeys = false
    this.silence = 'none'
    this.writer.isMuted = false
    this.writer.version = 2
    this.writer.simple('RESET')
  }

  /** Closes the connection once the pending replies are sent. Later commands are ignored. */
  quit(): void {
    this.writer.simple('OK')
    this.#isClosing = true
  }

  message(channel: string, payload: Uint8Array, pattern: string | undefined, isShard: boolean): void {
    if (this.#isClosing) return
    const send = (): void => this.#sendMessage(channel, payload, pattern, isShard)
    if (this.#messages.isFull) this.shared.budget.disconnect(this.#account, 'backlog')
    // A message must not appear within the reply of a command.
    else if (this.#isRunning) this.#messages.hold(channel, payload, send)
    else this.#messages.offer(channel, payload, send)
  }

  #sendMessage(channel: string, payload: Uint8Array, pattern: string | undefined, isShard: boolean): void {
    this.announce((writer) => {
      writer.push(pattern === undefined ? 3 : 4)
      if (pattern !== undefined) writer.text('pmessage')
      else writer.text(isShard ? 'smessage' : 'message')
      if (pattern !== undefined) writer.text(pattern)
      writer.text(channel)
      writer.sharedBulk(payload)
    })
    // A burst of messages must not pile up for all subscribers until the end of the turn.
    if (this.writer.length > SMALL_BYTES / 2) this.#replies.flush()
    else this.#replies.flushSoon()
  }

  /** Writes a message that the client receives even if it has turned replies off. */
  announce(write: Reply): void {
    const { isMuted } = this.writer
    this.writer.isMuted = false
    write(this.writer)
    this.writer.isMuted = isMuted
  }

  /**
   * Reserves a slot for one reply, and returns the function that fills it. If the reply throws, the error is sent
   * instead. Throws if the budget has no room for the command to wait, with its arguments or `bytesMin` if that is more.
   */
  later(bytesMin = 0): (reply: Reply) => void {
    const release = this.memory.keep(Math.max(this.#argumentBytes, bytesMin))
    const { version, isMuted } = this.writer
    const slot: ReplySlot = { bytes: undefined, isMuted }
    this.#replies.place(slot)
    return (reply) => {
      release()
      this.#fill(slot, version, reply)
    }
  }

  /** Fills a slot with a reply. If the reply throws, each of the slot's commands gets the error. */
  #fill(slot: ReplySlot, version: 2 | 3, reply: Reply, commands = 1): void {
    scratch.version = version
    try {
      reply(scratch)
    } catch (error) {
      scratch.truncate(0)
      for (let at = 0; at < commands; at++) this.#writeError(scratch, error)
    }
    this.#replies.fill(slot, scratch.take())
    if (!this.#isPaused && !this.#isClosing) return
    // Deferred, so that the replies are flushed first.
    this.shared.timers.afterTurn(() => {
      this.resume()
      this.#endIfAnswered()
    })
  }

  /** Like `later`, but also suspends the client's further commands until the slot is filled. */
  block(bytesMin = 0): (reply: Reply) => void {
    const fill = this.later(bytesMin)
    const isLastReply = !this.isExecuting
    this.#blocks++
    return (reply) => {
      fill(this.#drain !== undefined && isLastReply ? this.#unlessSafeToResend(reply) : reply)
      this.memory.end(false)
      this.#blocks--
      this.#run()
    }
  }

  /** Closes the connection instead of reporting an error that the client can avoid by resending the command. */
  #unlessSafeToResend(reply: Reply): Reply {
    return (writer) => {
      try {
        reply(writer)
      } catch (error) {
        if (!isSafeToResend(error)) throw error
        this.#isClosing = true
      }
    }
  }

  /** Writes the changes, and replies once they are in the log. The default reply is `OK`. */
  write(changes: readonly Change[], reply?: WriteReply): void {
    if (this.draft === undefined) this.writes.write(changes, reply)
    else this.draft.write(changes, reply)
  }

  /**
   * Like `write`, for a command that also holds `bytes` of stored data until it is answered. The command may be retried,
   * so it must have had no effect yet.
   */
  writeHolding(bytes: number, change: Change, reply: WriteReply): void {
    if (this.draft !== undefined) {
      this.draft.write([change], reply)
      return
    }
    this.awaitRoom(bytes)
    this.writes.write([change], reply, bytes)
  }

  writeAndReturn(change: Change, value: Uint8Array | undefined): void {
    // A draft replies at once.
    const kept = value === undefined || this.draft !== undefined ? value : detachedValue(value)
    this.writeHolding(kept?.length ?? 0, change, (writer) => writer.bulk(kept))
  }

  /**
   * Abandons the running command, and retries it when the budget has this much room. A command of a transaction cannot
   * wait, and one with large arguments would itself occupy the room.
   */
  awaitRoom(bytes: number): void {
    const mayWait = !this.isExecuting && this.#argumentBytes <= SMALL_BYTES
    if (mayWait && !this.#account.hasRoomFor(bytes)) throw RETRY_LATER
  }
}

function sizeOfArgs(args: Args): number {
  let bytes = 0
  for (const { length } of args) bytes += length + WAITING_COMMAND_BYTES
  return bytes
}

/** Uses the exact wording of Redis, because libraries compare the text. */
function unknownCommand(args: Args): RespError {
  const [name = '', ...others] = args.map((arg) => `'${arg.toString('latin1', 0, SHOWN_CHARS_MAX)}'`)
  const shown = others.map((arg) => `${arg} `).join('')
  return new RespError(`ERR unknown command ${name}, with args beginning with: ${shown.slice(0, SHOWN_CHARS_MAX)}`)
}

function refused(what: string, reason: string): RespError {
  return new RespError(`ERR ${what.toUpperCase()} is refused: ${reason}`)
}

/** A shared writer in which deferred replies are encoded, one at a time. */
const scratch = new ReplyWriter()
