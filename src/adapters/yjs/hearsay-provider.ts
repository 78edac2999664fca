/**
 * The provider as applications and editor bindings see it, with the members and events of y-websocket. `README.md` in this
 * folder has the design and its rules.
 */

import { Awareness } from 'y-protocols/awareness'
import * as Y from 'yjs'
import { inCallerContext } from '../../client/calls/caller-context.ts'
import { callRules, checkOptions, LENIENT, refuses, ruleFor, uses, warns } from '../../client/calls/option-rules.ts'
import { bytes } from '../../client/codecs/codec.ts'
import type { Store } from '../../client/store/store.ts'
import { storePartsOf } from '../../client/store/store-parts.ts'
import { inMicrotask } from '../../client/universal-timers.ts'
import { HearsayError, invalidArgument } from '../../core/errors.ts'
import { checkMirror } from './device-source.ts'
import { DocumentSync } from './document-sync.ts'
import { FirstSync } from './first-sync.ts'
import { FirstTurn } from './first-turn.ts'
import { NodeStore } from './node-store.ts'
import { Presence } from './presence.ts'
import type { ProviderEvents, ProviderListener, ProviderOptions, ProviderStatus } from './provider-types.ts'
import { listenerError } from './update-reader.ts'

/**
 * The constructor emits `connecting` before any listener exists, so the event is repeated if that state lasts this
 * long.
 */
const STILL_CONNECTING_MS = 1_000
/** The number of error messages that are remembered, so that a persistent failure is reported only once. */
const REPORTED_MAX = 100
const STAYS_DELETED =
  'the document was deleted from the store, and is not saved again until it is edited; to restore it, use `await new HearsayProvider(store, doc).destroy()`'

const OPTIONS = callRules<ProviderOptions>('HearsayProvider', {
  ...LENIENT,
  nonObject: refuses(),
  ...uses('connect', 'awareness', 'mirror'),
  // These tune the connection of y-websocket.
  ...ruleFor(['WebSocketPolyfill', 'protocols', 'resyncInterval', 'maxBackoffTime', 'disableBc'], 'harmless'),
  ...ruleFor(['params', 'token'], warns('pass credentials to connect')),
  ...ruleFor(['name', 'room', 'prefix'], warns('select the document with store.sub(prefix)')),
})

/** `string & {}` allows any name without losing autocompletion of the known ones. */
type EventName = keyof ProviderEvents | (string & {})

type State =
  | { readonly kind: 'disconnected' }
  | { readonly kind: 'connecting' }
  | { readonly kind: 'connected'; readonly presence: Presence }
  | { readonly kind: 'destroyed' }

/** Keeps a Yjs document in a store, and shares its edits and its awareness with all other providers of the same prefix. */
export class HearsayProvider extends Y.AbstractConnector {
  /** The names and cursors of the editors. */
  declare awareness: Awareness
  /** Whether the document has caught up with a node, and is receiving its changes. */
  synced = false
  /**
   * Resolves at the first sync. Rejects if the provider cannot read, or is destroyed before. With a mirror, an early `destroy` leaves
   * it pending until the mirror is closed. It also stays pending for the provider that React's StrictMode discards.
   */
  readonly whenSynced: Promise<unknown>
  readonly #store: Store<Uint8Array>
  readonly #sync: DocumentSync
  readonly #firstSync = new FirstSync()
  readonly #firstTurn: FirstTurn
  readonly #mirrorClosed: Promise<HearsayError> | undefined
  readonly #ownsAwareness: boolean
  readonly #reported = new Set<string>()
  /** Listeners run in the context in which the provider was created. */
  readonly #emit = inCallerContext((name: string, args: unknown[]) => this.emit<string>(name, args))
  #state: State = { kind: 'disconnected' }
  /** The values that the latest `status` and `saved` events reported. */
  #emittedStatus: ProviderStatus = 'disconnected'
  #emittedSaved = true
  #stillConnecting: ReturnType<typeof setTimeout> | undefined
  /** The running call of `destroy`. */
  #closing: Promise<void> | undefined

  /**
   * Stores `doc` under the prefix of `store`, such as `kv.sub('text/plan/')`. Throws `ERR_INVALID_ARGUMENT` if the
   * document comes from another copy of Yjs, if the awareness belongs to another document, or if the mirror has a
   * different prefix or a codec that cannot store bytes.
   */
  constructor(store: Pick<Store<unknown>, 'sub'>, doc: Y.Doc, options: ProviderOptions = {}) {
    super(doc, undefined)
    checkArguments(store, doc, options)
    const { connect = true, awareness, mirror } = options
    this.#store = store.sub('', bytes)
    const device = mirror ? checkMirror(mirror, storePartsOf(this.#store).prefix) : undefined
    const nodeStore = new NodeStore(store, device?.codec ?? bytes)
    this.#mirrorClosed = device?.mirror.closed
    this.awareness = awareness ?? new Awareness(doc)
    this.#ownsAwareness = this.awareness !== awareness
    this.whenSynced = this.#firstSync.promise
    this.#firstTurn = new FirstTurn(nodeStore.parts.prefix)
    // Programs pass these methods as callbacks. Unlike fields, methods can be overridden by a subclass.
    this.connect = this.connect.bind(this)
    this.disconnect = this.disconnect.bind(this)
    const events = {
      synced: inCallerContext((isSynced: boolean) =>
        isSynced ? this.#connected() : this.#enter({ kind: 'connecting' }),
      ),
      // This is called inside the edit's transaction, where listeners must not run.
      changed: () => inMicrotask(() => this.#emitSaved()),
      written: () => this.#reported.clear(),
      deleted: (wasOpenedLater: boolean) => this.#deleted(wasOpenedLater),
      readFailed: (error: HearsayError, isFinal: boolean) => this.#readFailed(error, isFinal),
      report: this.#report,
    }
    const isExplicitSave = (): boolean => this.#firstTurn.outcome === 'destroyed' && !this._observers.has('deleted')
    this.#sync = new DocumentSync({ doc, store: nodeStore, device, origin: this, events, isExplicitSave })
    doc.on('destroy', this.destroy)
    if (!connect) return
    this.#connect()
    this.#stillConnecting = setTimeout(() => this.#emitSafely('status', { status: 'connecting' }), STILL_CONNECTING_MS)
  }

  /** The state of the connection, as reported by the latest `status` event. */
  get status(): ProviderStatus {
    return this.#emittedStatus
  }

  /** A program may replace this property with a value of its own. */
  set status(value: string) {
    replaceMember(this, 'status', value)
  }

  /** Whether the document has edits that are not yet saved in the store or, with a mirror, on the device. */
  get hasUnsavedChanges(): boolean {
    return this.#sync.hasUnsaved
  }

  /** Whether `status` is `connected`, under the name that y-websocket uses. */
  get wsconnected(): boolean {
    return this.#emittedStatus === 'connected'
  }

  /** A program may replace this property with a value of its own. */
  set wsconnected(value: boolean) {
    replaceMember(this, 'wsconnected', value)
  }

  /** Whether `status` is `connecting`, under the name that y-websocket uses. */
  get wsconnecting(): boolean {
    return this.#emittedStatus === 'connecting'
  }

  /** A program may replace this property with a value of its own. */
  set wsconnecting(value: boolean) {
    replaceMember(this, 'wsconnecting', value)
  }

  /** Whether the provider is connected or tries to be. */
  get shouldConnect(): boolean {
    return this.#isActive
  }

  /** A program may replace this property with a value of its own. */
  set shouldConnect(value: boolean) {
    replaceMember(this, 'shouldConnect', value)
  }

  /** A custom tag prevents Vue from wrapping the object in a proxy, which could not access private fields. */
  get [Symbol.toStringTag](): string {
    return 'HearsayProvider'
  }

  /**
   * Begins to exchange edits and awareness, and transfers only what has changed since `disconnect`. Has no effect while
   * `shouldConnect` is true. Throws `ERR_CLOSED` after `destroy`.
   */
  connect(): void {
    this.#connect()
  }

  /**
   * Stops the exchange, and leaves the client open. Edits made so far are still saved. Later ones wait for `connect`, except
   * that a mirror saves and sends them.
   */
  disconnect(): void {
    this.#disconnect()
  }

  /**
   * Closes the provider, and resolves with whether all edits are saved. If they are not, it keeps retrying while errors
   * are `retryable`, except for edits that wait for `connect`. Await it before you close the client or the mirror.
   * Calling it again retries the failed writes immediately. The result is false for a document that was deleted from
   * the store.
   */
  override readonly destroy = async (): Promise<boolean> => {
    this.#closing ??= this.#sync.close().finally(() => {
      this.#closing = undefined
    })
    if (this.#state.kind !== 'destroyed') this.#end()
    await this.#closing
    return !this.#sync.hasUnsaved && !this.#sync.isDeleted
  }

  /** Adds a listener for one of the `ProviderEvents`, and returns it. */
  override on<Name extends EventName>(name: Name, listener: ProviderListener<Name>): ProviderListener<Name>
  /** Accepts a listener that declares other parameters, such as the `resolve` of a `Promise<void>`. */
  override on<Name extends EventName>(name: Name, listener: CallableFunction): CallableFunction
  /** Repeats the first signature, because `Parameters` and `ReturnType` read the last one. */
  override on<Name extends EventName>(name: Name, listener: ProviderListener<Name>): ProviderListener<Name>
  override on(name: string, listener: CallableFunction): CallableFunction {
    return super.on(name, listener)
  }

  /** Adds a listener for the next event of this name. */
  override once<Name extends EventName>(name: Name, listener: ProviderListener<Name>): void
  /** Accepts a listener that declares other parameters. */
  override once<Name extends EventName>(name: Name, listener: CallableFunction): void
  /** Repeats the first signature, because `Parameters` and `ReturnType` read the last one. */
  override once<Name extends EventName>(name: Name, listener: ProviderListener<Name>): void
  override once(name: string, listener: CallableFunction): void {
    super.once(name, listener)
  }

  /** Removes a listener. */
  override off<Name extends EventName>(name: Name, listener: ProviderListener<Name>): void
  /** Accepts a listener that declares other parameters. */
  override off<Name extends EventName>(name: Name, listener: CallableFunction): void
  /** Repeats the first signature, because `Parameters` and `ReturnType` read the last one. */
  override off<Name extends EventName>(name: Name, listener: ProviderListener<Name>): void
  override off(name: string, listener: CallableFunction): void {
    super.off(name, listener)
  }

  get #isActive(): boolean {
    return this.#state.kind === 'connecting' || this.#state.kind === 'connected'
  }

  #connect(): void {
    if (this.#state.kind === 'destroyed')
      throw new HearsayError('ERR_CLOSED', 'the provider was destroyed: make a new one, or use disconnect instead')
    if (this.#isActive) return
    this.#state = { kind: 'connecting' }
    this.#sync.connect()
    ;(globalThis as Partial<EventTarget>).addEventListener?.('pagehide', this.#onPageHide)
    this.#emitState()
  }

  #disconnect(): void {
    if (!this.#isActive) return
    this.#sync.disconnect()
    this.#leave({ kind: 'disconnected' })
  }

  #end(): void {
    this.doc.off('destroy', this.destroy)
    this.#firstTurn.noteDestroyed()
    inMicrotask(() => this.#abandonFirstSync())
    this.#leave({ kind: 'destroyed' })
    if (this.#ownsAwareness) this.awareness.destroy()
  }

  /** An effect that StrictMode has cancelled, and a page that is offline, do not expect `await whenSynced` to throw. */
  #abandonFirstSync(): void {
    if (this.#firstTurn.outcome === 'remounted') return
    if (this.#mirrorClosed !== undefined) void this.#mirrorClosed.then(this.#firstSync.abandon)
    else this.#firstSync.abandon(new HearsayError('ERR_ABORTED', 'the provider was destroyed before its first sync'))
  }

  #deleted(wasOpenedLater: boolean): void {
    if (wasOpenedLater && !this._observers.has('deleted')) this.#report(new HearsayError('ERR_BEHIND', STAYS_DELETED))
    this.#emitSafely('deleted')
  }

  #leave(state: State): void {
    ;(globalThis as Partial<EventTarget>).removeEventListener?.('pagehide', this.#onPageHide)
    if (this.#state.kind === 'connected') this.#state.presence.sayGoodbye()
    this.#enter(state)
  }

  #enter(state: State): void {
    const previous = this.#state
    this.#state = state
    clearTimeout(this.#stillConnecting)
    if (previous.kind === 'connected') previous.presence.stop()
    this.#emitState()
  }

  readonly #onPageHide = (): void => {
    void this.#sync.flush()
    if (this.#state.kind === 'connected') this.#state.presence.sayGoodbye()
  }

  #connected(): void {
    this.#reported.clear()
    this.#firstSync.succeed()
    const presence = new Presence({ store: this.#store, awareness: this.awareness, origin: this, report: this.#report })
    this.#enter({ kind: 'connected', presence })
  }

  #readFailed(error: HearsayError, isFinal: boolean): void {
    this.#firstSync.fail(error)
    this.#report(error)
    if (isFinal) this.#disconnect()
  }

  /** Emits events until they match the state. A listener may change the state, so each step checks it again. */
  #emitState(): void {
    const { kind } = this.#state
    const wanted = kind === 'destroyed' ? 'disconnected' : kind
    const isSynced = wanted === 'connected'
    const isLeaving = this.#emittedStatus === 'connected' && !isSynced
    const wasSynced = this.synced
    this.synced = isSynced
    if (this.#emittedStatus !== wanted) {
      this.#emittedStatus = isLeaving ? 'disconnected' : wanted
      this.#emitSafely('status', { status: this.#emittedStatus })
    }
    for (const name of ['synced', 'sync'] as const) {
      if (isSynced !== wasSynced && isSynced === this.synced) this.#emitSafely(name, isSynced)
    }
    if (isLeaving) this.#emitState()
  }

  #emitSaved(): void {
    const isSaved = !this.hasUnsavedChanges
    if (isSaved === this.#emittedSaved) return
    this.#emittedSaved = isSaved
    this.#emitSafely('saved', isSaved)
  }

  #emitSafely<Name extends Exclude<keyof ProviderEvents, 'error'>>(
    name: Name,
    ...args: Parameters<ProviderEvents[Name]>
  ): void {
    try {
      this.#emit(name, args)
    } catch (cause) {
      this.#report(listenerError(`a listener of "${name}"`, cause))
    }
  }

  /** The rule `reported`. An exception in an `error` listener cannot be reported, so it is left uncaught. */
  readonly #report = (error: HearsayError): void => {
    if (this.#reported.has(error.message)) return
    if (this.#reported.size >= REPORTED_MAX) this.#reported.clear()
    this.#reported.add(error.message)
    inMicrotask(() => {
      if (this._observers.has('error')) this.#emit('error', [error])
      // biome-ignore lint/suspicious/noConsole: without a listener, a browser has no other place for the error.
      else console.warn('hearsay/yjs:', error)
    })
  }
}

/** The rule `ownMembers`: once the application assigns to a member, it becomes an ordinary property. */
function replaceMember(provider: HearsayProvider, name: string, value: unknown): void {
  Object.defineProperty(provider, name, { value, writable: true, enumerable: true, configurable: true })
}

function checkArguments(store: Pick<Store<unknown>, 'sub'>, doc: Y.Doc, options: ProviderOptions): void {
  if (typeof store?.sub !== 'function') throw invalidArgument("store must be a store, such as kv.sub('text/plan/')")
  if (!(doc instanceof Y.Doc)) throw invalidArgument('doc is not a Y.Doc of this copy of yjs')
  checkOptions(OPTIONS, options)
  const { connect, awareness } = options
  if (connect !== undefined && typeof connect !== 'boolean') throw invalidArgument('connect must be a boolean')
  if (awareness && awareness.doc?.guid !== doc.guid) throw invalidArgument('awareness must be an Awareness of this doc')
}
