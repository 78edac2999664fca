/**
 * The provider as applications and editor bindings see it, with the members and events of y-websocket. `README.md` in this
 * folder has the design and its rules.
 */

import { Awareness } from 'y-protocols/awareness'
import * as Y from 'yjs'
import { checkOptionNames } from '../../client/calls/call-options.ts'
import { inCallerContext } from '../../client/calls/caller-context.ts'
import { bytes } from '../../client/codecs/codec.ts'
import type { Store } from '../../client/store/store.ts'
import { storePartsOf } from '../../client/store/store-parts.ts'
import { HearsayError, invalidArgument } from '../../core/errors.ts'
import { checkMirror } from './device-source.ts'
import { DocumentSync } from './document-sync.ts'
import { NodeStore } from './node-store.ts'
import { Presence } from './presence.ts'
import type { ProviderEvents, ProviderListener, ProviderOptions, ProviderStatus } from './provider-types.ts'
import { listenerError } from './update-reader.ts'

/** Nobody can listen to the `connecting` of the constructor, so it is repeated if it lasts this long, ms. */
const STILL_CONNECTING_MS = 1_000
/** Messages that are remembered, so that a lasting fault is reported once. */
const REPORTED_MAX = 100

/** The second member keeps the known names in the suggestions of an editor. */
type EventName = keyof ProviderEvents | (string & {})

type State =
  | { readonly kind: 'disconnected' }
  | { readonly kind: 'connecting' }
  | { readonly kind: 'connected'; readonly presence: Presence }
  | { readonly kind: 'destroyed'; readonly closed: Promise<void> }

/** Keeps a Yjs document in a store, and shares its edits and its awareness with all other providers of the same prefix. */
export class HearsayProvider extends Y.AbstractConnector {
  /** The names and cursors of the editors. */
  declare awareness: Awareness
  /** Whether the document has the state of a node, and follows it. */
  synced = false
  /**
   * Resolves at the first sync. Rejects if the provider cannot read, or is destroyed before. With a mirror, an early `destroy` leaves
   * it pending until the mirror is closed.
   */
  readonly whenSynced: Promise<unknown>
  readonly #store: Store<Uint8Array>
  readonly #sync: DocumentSync
  readonly #mirrorClosed: Promise<HearsayError> | undefined
  readonly #ownsAwareness: boolean
  readonly #reported = new Set<string>()
  /** Listeners run in the context in which the provider was created. */
  readonly #emit = inCallerContext((name: string, args: unknown[]) => this.emit<string>(name, args))
  #state: State = { kind: 'disconnected' }
  /** What the latest events have told. */
  #toldStatus: ProviderStatus = 'disconnected'
  #toldSaved = true
  #stillConnecting: ReturnType<typeof setTimeout> | undefined
  #resolveSynced = (_: true): void => {}
  #rejectSynced = (_: HearsayError): void => {}

  /**
   * Keeps `doc` below the prefix of `store`, such as `kv.sub('text/plan/')`. Throws `ERR_INVALID_ARGUMENT` for a document of
   * another copy of Yjs, an awareness of another document, and a mirror with another prefix or a codec that cannot hold bytes.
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
    this.whenSynced = new Promise((resolve, reject) => {
      this.#resolveSynced = resolve
      this.#rejectSynced = reject
    })
    // A program that never waits for the sync learns of a failure by the event `error`.
    this.whenSynced.catch(() => {})
    const events = {
      synced: inCallerContext((isSynced: boolean) =>
        isSynced ? this.#connected() : this.#enter({ kind: 'connecting' }),
      ),
      // An edit gets here from inside its transaction, where listeners must not run.
      changed: () => queueMicrotask(() => this.#tellSaved()),
      written: () => this.#reported.clear(),
      deleted: () => this.#tell('deleted'),
      readFailed: (error: HearsayError, isFinal: boolean) => this.#readFailed(error, isFinal),
      report: this.#report,
    }
    this.#sync = new DocumentSync({ doc, store: nodeStore, device, origin: this, events })
    doc.on('destroy', this.destroy)
    if (!connect) return
    this.connect()
    this.#stillConnecting = setTimeout(() => this.#tell('status', { status: 'connecting' }), STILL_CONNECTING_MS)
  }

  /** The state of the connection, as the latest event `status` has told it. */
  get status(): ProviderStatus {
    return this.#toldStatus
  }

  /** Whether the store, or with a mirror the device, lacks edits of the document. */
  get hasUnsavedChanges(): boolean {
    return this.#sync.hasUnsaved
  }

  /** Whether `status` is `connected`, under the name that y-websocket uses. */
  get wsconnected(): boolean {
    return this.status === 'connected'
  }

  /** Whether `status` is `connecting`, under the name that y-websocket uses. */
  get wsconnecting(): boolean {
    return this.status === 'connecting'
  }

  /** Whether the provider is connected or tries to be. */
  get shouldConnect(): boolean {
    return this.#state.kind === 'connecting' || this.#state.kind === 'connected'
  }

  /** Vue leaves objects with a tag of their own as they are. Its proxies would not reach private fields. */
  get [Symbol.toStringTag](): string {
    return 'HearsayProvider'
  }

  /**
   * Begins to exchange edits and awareness, and transfers only what has changed since `disconnect`. Has no effect while
   * `shouldConnect` is true. Throws `ERR_CLOSED` after `destroy`.
   */
  readonly connect = (): void => {
    if (this.#state.kind === 'destroyed')
      throw new HearsayError('ERR_CLOSED', 'the provider was destroyed: make a new one, or use disconnect instead')
    if (this.shouldConnect) return
    this.#state = { kind: 'connecting' }
    this.#sync.connect()
    ;(globalThis as Partial<EventTarget>).addEventListener?.('pagehide', this.#onPageHide)
    this.#tellState()
  }

  /**
   * Stops the exchange, and leaves the client open. Edits made so far are still saved. Later ones wait for `connect`, except
   * that a mirror saves and sends them.
   */
  readonly disconnect = (): void => {
    if (!this.shouldConnect) return
    this.#sync.disconnect()
    this.#leave({ kind: 'disconnected' })
  }

  /**
   * Ends the provider, and resolves with whether all edits are saved. If they are not, it keeps trying while errors are
   * `retryable`, except for edits that wait for `connect`. Await it before you close the client or the mirror.
   */
  override readonly destroy = async (): Promise<boolean> => {
    const closed = this.#state.kind === 'destroyed' ? this.#state.closed : this.#close()
    await closed
    return !this.hasUnsavedChanges
  }

  /** Adds a listener for one of the `ProviderEvents`, and returns it. */
  override on<Name extends EventName>(name: Name, listener: ProviderListener<Name>): ProviderListener<Name> {
    return super.on(name, listener)
  }

  /** Adds a listener for the next event of this name. */
  override once<Name extends EventName>(name: Name, listener: ProviderListener<Name>): void {
    super.once(name, listener)
  }

  /** Removes a listener. */
  override off<Name extends EventName>(name: Name, listener: ProviderListener<Name>): void {
    super.off(name, listener)
  }

  #close(): Promise<void> {
    this.doc.off('destroy', this.destroy)
    const closed = this.#sync.close()
    this.#abandonFirstSync()
    this.#leave({ kind: 'destroyed', closed })
    if (this.#ownsAwareness) this.awareness.destroy()
    return closed
  }

  /** An offline page often ends a provider that has never been in sync, and its `whenSynced.then(…)` need not expect a rejection. */
  #abandonFirstSync(): void {
    if (this.#mirrorClosed !== undefined) void this.#mirrorClosed.then(this.#rejectSynced)
    else this.#rejectSynced(new HearsayError('ERR_ABORTED', 'the provider was destroyed before its first sync'))
  }

  #leave(state: State): void {
    ;(globalThis as Partial<EventTarget>).removeEventListener?.('pagehide', this.#onPageHide)
    if (this.#state.kind === 'connected') this.#state.presence.sayGoodbye()
    this.#enter(state)
  }

  #enter(state: State): void {
    const former = this.#state
    this.#state = state
    clearTimeout(this.#stillConnecting)
    if (former.kind === 'connected') former.presence.stop()
    this.#tellState()
  }

  readonly #onPageHide = (): void => {
    void this.#sync.flush()
    if (this.#state.kind === 'connected') this.#state.presence.sayGoodbye()
  }

  #connected(): void {
    this.#reported.clear()
    this.#resolveSynced(true)
    const presence = new Presence({ store: this.#store, awareness: this.awareness, origin: this, report: this.#report })
    this.#enter({ kind: 'connected', presence })
  }

  #readFailed(error: HearsayError, isFinal: boolean): void {
    this.#rejectSynced(error)
    this.#report(error)
    if (isFinal) this.disconnect()
  }

  /** Emits events until they match the state. A listener may change the state, so each step looks at it anew. */
  #tellState(): void {
    const { kind } = this.#state
    const wanted = kind === 'destroyed' ? 'disconnected' : kind
    const isSynced = wanted === 'connected'
    const isLeaving = this.#toldStatus === 'connected' && !isSynced
    const wasSynced = this.synced
    this.synced = isSynced
    if (this.#toldStatus !== wanted) {
      this.#toldStatus = isLeaving ? 'disconnected' : wanted
      this.#tell('status', { status: this.#toldStatus })
    }
    for (const name of ['synced', 'sync'] as const) {
      if (isSynced !== wasSynced && isSynced === this.synced) this.#tell(name, isSynced)
    }
    if (isLeaving) this.#tellState()
  }

  #tellSaved(): void {
    const isSaved = !this.hasUnsavedChanges
    if (isSaved === this.#toldSaved) return
    this.#toldSaved = isSaved
    this.#tell('saved', isSaved)
  }

  #tell<Name extends Exclude<keyof ProviderEvents, 'error'>>(
    name: Name,
    ...args: Parameters<ProviderEvents[Name]>
  ): void {
    try {
      this.#emit(name, args)
    } catch (cause) {
      this.#report(listenerError(`a listener of "${name}"`, cause))
    }
  }

  /** The rule `reported`. An error of a listener of `error` has no other place, and reaches the program. */
  readonly #report = (error: HearsayError): void => {
    if (this.#reported.has(error.message)) return
    if (this.#reported.size >= REPORTED_MAX) this.#reported.clear()
    this.#reported.add(error.message)
    queueMicrotask(() => {
      if (this._observers.has('error')) this.#emit('error', [error])
      // biome-ignore lint/suspicious/noConsole: without a listener, a browser has no other place for the error.
      else console.warn('hearsay/yjs:', error)
    })
  }
}

function checkArguments(store: Pick<Store<unknown>, 'sub'>, doc: Y.Doc, options: ProviderOptions): void {
  if (typeof store?.sub !== 'function') throw invalidArgument("store must be a store, such as kv.sub('text/plan/')")
  if (!(doc instanceof Y.Doc)) throw invalidArgument('doc is not a Y.Doc of this copy of yjs')
  // Unknown names are allowed, since programs pass the further options of y-websocket.
  checkOptionNames(options)
  const { connect, awareness } = options
  if (connect !== undefined && typeof connect !== 'boolean') throw invalidArgument('connect must be a boolean')
  if (awareness && awareness.doc?.guid !== doc.guid) throw invalidArgument('awareness must be an Awareness of this doc')
}
