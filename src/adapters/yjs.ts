/**
 * The package entry `hearsay/yjs`. An update of Yjs is stored in pieces under the keys `#ID.INDEX.COUNT`. No id is used twice,
 * so writes never compete and a retry does no harm. A fold deletes a key only with or after a new value that has its content.
 *
 * @module hearsay/yjs
 */

import { Awareness, applyAwarenessUpdate, encodeAwarenessUpdate } from 'y-protocols/awareness'
import * as Y from 'yjs'
import { bytes } from '../client/codecs/codec.ts'
import type { BatchOperation, Mirror, Store } from '../client/store/store.ts'
import { HearsayError, invalidArgument } from '../core/errors.ts'
import type { OfflineMirror } from '../offline/offline-options.ts'

type Operation = BatchOperation<Uint8Array>
const [PAUSE_MS, TICK_MS, RETRY_MS, UPLOAD] = [20, 200, 1_000, { timeout: 120_000 }]
const [PIECE_BYTES, PIECES_MAX, KEYS_MAX, FOLD_UPDATES_MIN] = [65_536, 32, 1_000, 40]

/** Keeps `doc` below the prefix of `store`. Emits `sync`, `synced` and `status` as y-websocket does, `saved` and `error`. */
export class HearsayProvider extends Y.AbstractConnector {
  declare awareness: Awareness
  /** Whether the document has the state of a node, and follows it. */
  synced = false
  /** Resolves at the first sync. Rejects if the provider cannot read. */
  readonly whenSynced: Promise<unknown>
  readonly #store: Store<Uint8Array>
  readonly #device: OfflineMirror<Uint8Array> | undefined
  readonly #mirror: Mirror<Uint8Array>
  readonly #ended = new AbortController()
  readonly #stored = new Map<string, Uint8Array>() // The updates of the store that the document holds, by first key.
  readonly #unwritten = new Set<Operation>()
  readonly #reported = new Set<string>()
  readonly #is = { sending: false, saved: true, retryable: true, foldingUntilMs: 0 }
  #queue: Uint8Array[] = []
  #doubt: { sinceMs?: number; losses: number } = { losses: 0 } // Since when an audit is due, and the losses in a row.
  #documentBytes: number | undefined

  /** `mirror` keeps the document on the device. It needs the prefix of `store`, and a client with the codec `bytes`. */
  constructor(store: Pick<Store<unknown>, 'sub'>, doc: Y.Doc, options: { mirror?: OfflineMirror<Uint8Array> } = {}) {
    super(doc, undefined)
    if (!(doc instanceof Y.Doc)) throw invalidArgument('doc is no Y.Doc of this copy of yjs')
    const { signal } = this.#ended
    this.#store = store.sub('', bytes)
    this.#device = options.mirror
    this.#mirror = this.#device ?? this.#store.mirror({ prefix: '#', bytesMax: Infinity, signal })
    this.awareness = new Awareness(doc)
    this.awareness.on('update', (_: unknown, origin: unknown) => origin === 'local' && this.#announce('#'))
    const ticks = setInterval(this.#tick, TICK_MS)
    for (const end of [() => clearInterval(ticks), this.#tick]) signal.addEventListener('abort', end)
    const closed = this.#mirror.closed.then((error) => Promise.reject(error))
    this.whenSynced = Promise.race([new Promise((resolve) => this.once('synced', resolve)), closed])
    for (const task of [this.whenSynced, closed, this.#mirror.ready.then(() => this.#follow(signal)), this.#listen()])
      task.catch((error) => signal.aborted || this.#report(error))
    if (doc.store.clients.size > 0) this.#take(Y.encodeStateAsUpdate(doc))
    doc.on('update', this.#take)
    doc.on('destroy', this.destroy)
    const leave = (): unknown => [this.#flush(), this.#announce('#', new Map())]
    ;(globalThis as Partial<EventTarget>).addEventListener?.('pagehide', leave, { signal })
  }

  /** Whether the store, or with a mirror the device, lacks changes of the document. */
  get hasUnsavedChanges(): boolean {
    return this.#queue.length + this.#unwritten.size > 0 || (this.#doubt.losses > 0 && !this.#ended.signal.aborted)
  }

  /** Ends the provider. Resolves with whether all changes are saved; if not, it tries on while errors are `retryable`. */
  override readonly destroy = (): Promise<boolean> => {
    this.#audit(Number.MAX_VALUE) // An unfinished write looks like a loss, so its changes may go out twice.
    this.doc.off('update', this.#take)
    this.doc.off('destroy', this.destroy)
    this.awareness.destroy()
    this.#ended.abort()
    return this.#flush()
  }

  readonly #take = (update: Uint8Array, origin?: unknown): void => {
    if (origin !== this && this.#queue.push(update)) void this.#send()
  }

  #follow(signal: AbortSignal): void {
    signal.throwIfAborted()
    const load = (keys: string[]): unknown => Y.transact(this.doc, () => keys.map(this.#load), this, false)
    const unsubscribe = this.#mirror.subscribe((key) => load([key]))
    signal.addEventListener('abort', unsubscribe)
    load([...this.#mirror.keys()].sort())
    // Another provider may have loaded a text that the store has already.
    if (this.#queue.length > 0) this.#queue = missingIn([...this.#stored.values()], this.doc)
    this.#tick()
  }

  /** An audit follows a delete. It also follows pending changes, which may be those of another provider. */
  readonly #load = (key: string): void => {
    const first = key.replace(/\.\d+\./, '.0.')
    const isGone = !this.#mirror.has(key) && this.#stored.delete(first)
    if (isGone || this.doc.store.pendingStructs || this.doc.store.pendingDs) this.#doubt.sinceMs ??= Date.now()
    const pieces = keysOf(first).map((each) => this.#mirror.get(each))
    if (this.#stored.has(first) || pieces.length === 0 || !pieces.every((piece) => piece !== undefined)) return
    try {
      const update = new Uint8Array(bytesOf(pieces))
      for (const [at, piece] of pieces.entries()) update.set(piece, at * PIECE_BYTES)
      Y.decodeUpdate(update) // Yjs would apply a part of a damaged update.
      Y.applyUpdate(this.doc, update, this)
      this.#stored.set(first, update)
    } catch (cause) {
      this.#report(new HearsayError('ERR_INVALID_VALUE', `the value of "${first}" is no update of Yjs`, { cause }))
    }
  }

  readonly #tick = (): void => {
    if (this.#unwritten.size === 0) this.#audit(Date.now())
    const wasSaved = this.#is.saved
    this.#is.saved = !this.hasUnsavedChanges
    if (this.#is.saved !== wasSaved) this.emit('saved', [!wasSaved])
    if (this.synced === (this.#mirror.ageMs === 0 && !this.#ended.signal.aborted)) return
    this.synced = !this.synced
    if (this.synced) this.#announce('#?')
    else this.#doubt.sinceMs = 0
    this.emit('status', [{ status: this.synced ? 'connected' : 'disconnected' }])
    for (const name of ['synced', 'sync']) this.emit(name, [this.synced])
  }

  /** Sends again what the store has lost. That costs as much as opening the document, so a larger one waits longer. */
  #audit(nowMs: number): void {
    const { sinceMs = Infinity, losses } = this.#doubt
    if (nowMs < sinceMs || !this.synced || this.#mirror.ageMs > 0) return
    const updates = [...this.#stored.values(), ...this.#queue]
    if (nowMs < sinceMs + (RETRY_MS + bytesOf(updates) / 20) * 2 ** Math.min(losses, 6)) return
    const [missing] = missingIn(updates, this.doc)
    this.#doubt = missing ? { sinceMs: Date.now(), losses: losses + 1 } : { losses: 0 }
    this.#documentBytes = undefined
    if (missing) this.#take(missing)
    if (missing && this.#unwritten.size === 0) this.#report(new HearsayError('ERR_BEHIND', 'the store lacks changes'))
  }

  /** A device holds a limited number of unsent keys, so each of them prolongs the pause. */
  async #send(): Promise<void> {
    if (this.#is.sending) return
    this.#is.sending = true
    await this.#mirror.ready.catch(() => {})
    while (this.#queue.length + this.#unwritten.size > 0 && (this.#is.retryable || !this.#ended.signal.aborted)) {
      const isSaved = await this.#flush()
      if (isSaved && this.synced && Date.now() > this.#is.foldingUntilMs) void this.#fold()
      await sleep(isSaved ? PAUSE_MS + 2 * (this.#device?.unsent.size ?? 0) : RETRY_MS)
    }
    this.#is.sending = false
  }

  #flush(): Promise<boolean> {
    for (const piece of this.#queue.length > 0 ? toPieces(merge(this.#queue.splice(0))) : []) this.#unwritten.add(piece)
    return this.#write([...this.#unwritten])
  }

  /** Keeps pieces that fail for a retry, and drops the deletes behind them. */
  async #write(operations: Operation[]): Promise<boolean> {
    const device = this.#device
    const save = (op: Operation) => (op.type === 'put' ? device?.set(op.key, op.value) : device?.delete(op.key))
    try {
      while (operations.length > 0) {
        const batch = operations.slice(0, operations[PIECES_MAX]?.type === 'put' ? PIECES_MAX : KEYS_MAX)
        const hasLargeUpdate = batch.some(({ type, key }) => type === 'put' && !key.endsWith('.1'))
        await (device ? Promise.all(batch.map(save)) : this.#store.batch(batch, hasLargeUpdate ? UPLOAD : {}))
        for (const one of operations.splice(0, batch.length)) this.#unwritten.delete(one)
        this.#reported.clear()
      }
    } catch (error) {
      for (const one of operations) if (one.type === 'put') this.#unwritten.add(one)
      this.#is.retryable = (error as HearsayError).retryable
      this.#report(error as HearsayError)
      void this.#send()
    }
    return operations.length === 0
  }

  /** Leaves out each update that outweighs all smaller ones. Only a fold of everything drops deleted text. */
  async #fold(): Promise<void> {
    this.#documentBytes ??= Y.encodeStateAsUpdate(this.doc).length
    const isBloated = bytesOf([...this.#stored.values()]) > 2 * this.#documentBytes + PIECE_BYTES
    if (!isBloated && this.#stored.size < FOLD_UPDATES_MIN * (1 + Math.random())) return
    const folded = [...this.#stored].sort(([, a], [, b]) => b.length - a.length)
    const updates = (from = 0): Uint8Array[] => folded.slice(from).map(([, update]) => update)
    while (!isBloated && folded.length > 2 && 3 * bytesOf(updates(1)) < bytesOf(updates())) folded.shift()
    const pieces = toPieces(folded.length < this.#stored.size ? merge(updates()) : Y.encodeStateAsUpdate(this.doc))
    const deletes = folded.flatMap(([first]) => keysOf(first)).map((key): Operation => ({ type: 'del', key }))
    // Unless one batch has both, the deletes wait until the node shows all pieces.
    const ahead = this.#device || pieces.length > PIECES_MAX ? pieces.splice(0) : []
    this.#is.foldingUntilMs = Infinity
    const isUnsent = ({ key }: Operation): boolean => this.#device?.unsent.has(key) === true
    for (const piece of ahead) for (await this.#write([piece]); isUnsent(piece) && this.synced; ) await sleep(TICK_MS)
    const found = Promise.all(ahead.map((piece) => !isUnsent(piece) && (this.#device ?? this.#store).has(piece.key)))
    const isDone = (await found.catch(() => [false])).every(Boolean) && (await this.#write([...pieces, ...deletes]))
    this.#is.foldingUntilMs = isDone ? 0 : Date.now() + 10 * RETRY_MS
    if (isBloated) this.#documentBytes = undefined
  }

  /** Awareness ignores a returning client as long as it remembers the clock of that client. */
  async #listen(): Promise<void> {
    const { meta, states } = this.awareness
    for await (const event of this.#store.subscribe({ prefix: '#', signal: this.#ended.signal })) {
      if (event.type === 'gap' || event.channel === '#?') this.#announce(event.type === 'gap' ? '#?' : '#')
      if (event.type === 'gap' || !/^#\??$/.test(event.channel)) continue
      for (const id of meta.keys()) if (!states.has(id) && id !== this.awareness.clientID) meta.delete(id)
      await (async () => applyAwarenessUpdate(this.awareness, event.value, this))().catch(this.#report)
    }
  }

  /** The channel `#?` asks all others to answer. A lost state is soon renewed, and a reader may not publish. */
  #announce(channel: '#' | '#?', states = this.awareness.states): void {
    const state = encodeAwarenessUpdate(this.awareness, [this.awareness.clientID], states)
    const sent = this.synced ? this.#store.publish(channel, state, { timeout: RETRY_MS }) : undefined
    sent?.catch((error) => error.retryable || /NOT_ALLOWED|CLOSED/.test(error.code) || this.#report(error))
  }

  readonly #report = (error: Error): void => {
    if (this.#reported.has(error.message)) return
    this.#reported.add(error.message)
    if (this._observers.has('error')) queueMicrotask(() => this.emit('error', [error]))
    // biome-ignore lint/suspicious/noConsole: without a listener, a browser has no other place for the error.
    else console.warn('hearsay/yjs:', error)
  }
}

const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms))
const bytesOf = (values: readonly Uint8Array[]): number => values.reduce((sum, { length }) => sum + length, 0)

/** Returns no keys for a key of another form, such as that of a document with a longer prefix. */
function keysOf(first: string): string[] {
  const [, id, count = 0] = /^(#\w+)\.0\.(\d{1,5})$/.exec(first) ?? []
  return Array.from({ length: Number(count) }, (_, at) => `${id}.${at}.${count}`)
}

/** An id begins with the time, because Yjs applies updates fastest in their order. */
function toPieces(update: Uint8Array): Operation[] {
  const id = [Date.now(), ...crypto.getRandomValues(new Uint32Array(3))].map((part) => part.toString(36)).join('_')
  const keys = keysOf(`#${id}.0.${Math.ceil(update.length / PIECE_BYTES)}`)
  return keys.map((key, at) => ({ type: 'put', key, value: update.subarray(at * PIECE_BYTES, (at + 1) * PIECE_BYTES) }))
}

/** Merges by halves, because the time of one merge grows with the square of the number of its updates. */
function merge(updates: Uint8Array[]): Uint8Array {
  const half = updates.length >> 1
  return Y.mergeUpdates(half < 32 ? updates : [merge(updates.slice(0, half)), merge(updates.slice(half))])
}

function missingIn(updates: readonly Uint8Array[], doc: Y.Doc): Uint8Array[] {
  const [copy, missing] = [new Y.Doc({ gc: doc.gc }), [] as Uint8Array[]]
  for (const update of updates) Y.applyUpdate(copy, update)
  copy.on('update', (update) => missing.push(update))
  Y.applyUpdate(copy, Y.encodeStateAsUpdate(doc, Y.encodeStateVector(copy)))
  return missing
}
