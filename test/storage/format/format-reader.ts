/**
 * A reader of the log that was written from FORMAT.md alone: it imports none of the code, and fails at every deviation
 * from that page. So it shows gaps in the page, and code that does not follow it.
 */

import { crc32 } from 'node:zlib'

interface FormatHeader {
  readonly format: number
  readonly number: number
  readonly base: number
  readonly kind: number
  readonly salt: number
  readonly cluster: string
  readonly node: string
  readonly bytes: number
}

interface FormatRecord {
  readonly position: number
  readonly unsynced: number
  readonly record: object
}

interface FormatFile {
  readonly header: FormatHeader
  readonly records: readonly FormatRecord[]
  /** Position behind the last record. */
  readonly end: number
}

export function readFormat(file: Uint8Array): FormatFile {
  const bytes = Buffer.from(file)
  const header = readHeader(bytes)
  const records: FormatRecord[] = []
  let at = header.bytes
  let position = header.base
  while (at < bytes.length) {
    const length = bytes.readUInt32LE(at + 4)
    const end = at + 20 + length
    must(length >= 1 && length <= 64 * 1024 * 1024 && end <= bytes.length, 'length')
    must(bytes.readUInt32LE(at) === crc32(bytes.subarray(at + 4, end), header.salt), 'CRC of a record')
    must(Number(bytes.readBigUInt64LE(at + 8)) === position, 'position')
    const record = new Body(bytes, at + 20, end).record()
    records.push({ position, unsynced: bytes.readUInt32LE(at + 16), record })
    position += end - at
    at = end
  }
  return { header, records, end: position }
}

function readHeader(bytes: Buffer): FormatHeader {
  must(bytes.toString('latin1', 0, 8) === 'hearsay\n', 'magic')
  const length = bytes.readUInt16LE(10)
  must(bytes.readUInt32LE(length - 4) === crc32(bytes.subarray(0, length - 4)), 'CRC of the header')
  const nodeAt = 30 + (bytes[29] ?? 0)
  const end = nodeAt + 1 + (bytes[nodeAt] ?? 0)
  must(end === length - 4, 'header length')
  return {
    format: bytes.readUInt16LE(8),
    number: bytes.readUInt32LE(12),
    base: Number(bytes.readBigUInt64LE(16)),
    kind: bytes.readUInt8(24),
    salt: bytes.readUInt32LE(25),
    cluster: bytes.toString('utf8', 30, nodeAt),
    node: bytes.toString('utf8', nodeAt + 1, end),
    bytes: length,
  }
}

class Body {
  readonly #bytes: Buffer
  readonly #end: number
  #at: number
  #table: readonly string[] = []

  constructor(bytes: Buffer, at: number, end: number) {
    this.#bytes = bytes
    this.#at = at
    this.#end = end
  }

  record(): object {
    const type = this.#byte()
    this.#table = this.#list(() => this.#text())
    must(new Set(this.#table).size === this.#table.length, 'an origin twice')
    const record = this.#fields(type)
    must(this.#at === this.#end, `the end of a record of type ${type}`)
    return record
  }

  #fields(type: number): object {
    switch (type) {
      case 1:
        return { kind: 'origin', origin: this.#only() }
      case 2:
        return { kind: 'write', origin: this.#table[0] ?? '', upTo: this.#time(), entries: this.#entries() }
      case 3:
        return { kind: 'stage', exchange: this.#time(), entries: this.#entries() }
      case 16:
        return { kind: 'stageRemovals', exchange: this.#time(), removals: this.#entries() }
      case 4: {
        const commit = { kind: 'commit', exchange: this.#time(), entries: this.#entries(), ...this.#state() }
        return (commit.exchange === 0 && earlyFloor(commit.versionVector, commit.floor)) || commit
      }
      case 5: {
        const vector = this.#vector()
        return memberNotes(vector) ?? founders(vector)
      }
      case 6:
        return { kind: 'member', origin: this.#only(), address: this.#text() }
      case 7: {
        const [exchange, entries, removed] = [this.#time(), this.#entries(), this.#list(() => this.#text())]
        return { kind: 'reconciled', exchange, entries, removed, ...this.#state() }
      }
      case 8:
        return { kind: 'floor', floor: this.#time() }
      case 9:
        return { kind: 'forgottenRuns', runs: this.#table }
      case 10:
        return { kind: 'clock', to: this.#time() }
      case 11:
        return { kind: 'base', records: this.#time() }
      case 12:
        return { kind: 'held', entries: this.#entries() }
      case 13:
        return { kind: 'end', through: this.#time() }
      case 14:
        return { kind: 'election', change: this.#change() }
      case 15: {
        const [floor, cuts, slack] = [this.#time(), this.#list(() => this.#time()), this.#time()]
        return { kind: 'cacheFloor', floor, cuts, slack, cachePrefixes: this.#list(() => this.#text()) }
      }
      case 17:
        return { kind: 'establishment', isEstablished: this.#varint() === 1 }
      case 18:
        return { kind: 'revocations', revocations: this.#entries() }
      case 19:
        return { kind: 'missedRuns', runs: this.#table }
      case 20:
        return { kind: 'openExchanges', exchanges: Array.from({ length: this.#varint() }, () => this.#time()) }
      default:
        throw new Error(`type ${type}`)
    }
  }

  #change(): object {
    const kind = this.#byte()
    switch (kind) {
      case 1:
        return this.#nominee()
      case 2: {
        const [seat, incarnation, seats, floor] = [this.#varint(), this.#time(), this.#seats(), this.#time()]
        const promised = this.#list(() => this.#promise())
        return { kind: 'seat', seat, incarnation, seats, floor, promised }
      }
      case 3:
        return { kind: 'seats', seats: this.#seats() }
      case 4: {
        const [name, number, attempt] = [this.#text(), this.#time(), this.#time() || undefined]
        return { kind: 'vote', name, number, attempt, leaseMs: this.#time() }
      }
      case 5:
        return { kind: 'state', name: this.#text(), state: this.#leaseState() }
      case 6: {
        const [name, attempt] = [this.#text(), this.#time() || undefined]
        if (attempt === 2 ** 53 - 2) return { kind: 'automatic', epoch: Number(name) }
        if (attempt !== 2 ** 53 - 1) return { kind: 'free', name, attempt }
        const fields = Buffer.from(name, 'base64')
        return new Body(fields, 0, fields.length).#incoming()
      }
      case 7:
        return { kind: 'forget', name: this.#text(), floor: this.#time() }
      case 8:
        return { kind: 'left' }
      case 9:
        return { kind: 'resumed', incarnation: this.#time(), floor: this.#time() }
      default:
        must(kind === 10, 'a kind from 1 to 10')
        return { kind: 'closed', witnesses: this.#list(() => this.#varint()) }
    }
  }

  #promise(): object {
    const [name, number, leaseMs] = [this.#text(), this.#time(), this.#time()]
    return { name, number, leaseMs, state: this.#varint() === 1 ? this.#leaseState() : undefined }
  }

  #incoming(): object {
    const [epoch, ballot, seat, incarnation, floor] = [
      this.#time(),
      this.#time(),
      this.#varint(),
      this.#time(),
      this.#time(),
    ]
    const promised = this.#list(() => this.#promise())
    return { kind: 'incoming', epoch, ballot, seat, incarnation, floor, promised, latestEnd: this.#time() }
  }

  #nominee(): object {
    const [epoch, seat, incarnation] = [this.#time(), this.#varint(), this.#time()]
    if (epoch === 0) return { kind: 'distrusted', damage: incarnation }
    return { kind: 'nominee', epoch, seat: seat % 8, incarnation, isAgain: seat % 16 >= 8, isAutomatic: seat >= 16 }
  }

  #seats(): object {
    return { epoch: this.#time(), holders: this.#list(() => ({ node: this.#text(), incarnation: this.#time() })) }
  }

  #leaseState(): object {
    const [number, count] = [this.#time(), this.#time()]
    return { number, count, value: Uint8Array.from(this.#take(this.#varint())) }
  }

  #state(): { versionVector: Vector; latestWrites: Vector; floor: number } {
    return { versionVector: this.#vector(), latestWrites: this.#vector(), floor: this.#time() }
  }

  #entries(): object[] {
    return this.#list(() => {
      const kind = this.#byte()
      const origin = this.#origin()
      const time = this.#time()
      const prior = (kind & 2) === 0 ? 0 : this.#time()
      const expiresAt = (kind & 4) === 0 ? undefined : this.#time()
      const renews = (kind & 8) === 0 ? undefined : { origin: this.#origin(), time: this.#time() }
      const key = this.#text()
      const value = (kind & 1) === 0 ? undefined : Uint8Array.from(this.#take(this.#varint()))
      if (value === undefined && renews !== undefined)
        return { kind: 'renewal', key, time, origin, value, expiresAt, renews }
      const isAgreed = (kind & 16) === 0 ? undefined : true
      const isStub = (kind & 32) === 0 ? undefined : true
      const fields = { key, time, origin, value, prior, expiresAt, renews, isAgreed, isStub }
      return { kind: value === undefined ? 'tombstone' : 'live', ...fields }
    })
  }

  #vector(): Vector {
    return this.#list(() => [this.#origin(), this.#time()])
  }

  #only(): string {
    must(this.#table.length === 1, 'a table of one')
    return this.#table[0] ?? ''
  }

  #origin(): string {
    return this.#table[this.#varint()] ?? must(false, 'an index into the table')
  }

  #list<T>(item: () => T): T[] {
    return Array.from({ length: this.#varint() }, item)
  }

  #text(): string {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(this.#take(this.#varint()))
  }

  #time(): number {
    return this.#take(7).reduce((sum, byte, i) => sum + byte * 256 ** i, 0)
  }

  #varint(): number {
    let value = 0
    for (let i = 0; i < 5; i++) {
      const byte = this.#byte()
      value += (byte & 127) * 128 ** i
      if (byte < 128) return value
    }
    return must(false, 'a varint')
  }

  #byte(): number {
    return this.#take(1)[0] ?? 0
  }

  #take(count: number): Buffer {
    must(this.#at + count <= this.#end, 'more bytes')
    this.#at += count
    return this.#bytes.subarray(this.#at - count, this.#at)
  }
}

function must(is: false, what: string): never
function must(is: boolean, what: string): void
function must(is: boolean, what: string): void {
  if (!is) throw new Error(`not as FORMAT.md says: ${what}`)
}

type Vector = readonly [origin: string, time: number][]

/** The notes with these letters, each as its name and number. */
function notes(vector: Vector, letters: string): [string, number][] {
  const ending = `/1/2gosa7pa2gv/${letters}`
  return vector
    .filter(([origin]) => origin.endsWith(ending))
    .map(([origin, time]) => [origin.slice(0, -ending.length), time - 1])
}

function memberNotes(vector: Vector): object | undefined {
  const [silences, limits] = [notes(vector, 'silence000'), notes(vector, 'memorymax0')]
  if (silences.length > 0) return { kind: 'memberNotes', topic: 'silenceMs', notes: silences }
  const missed = notes(vector, 'missedcuts')
  if (missed.length > 0) return { kind: 'memberNotes', topic: 'missedCuts', notes: missed }
  const patience = notes(vector, 'patience00')
  if (patience.length > 0) return { kind: 'memberNotes', topic: 'patience', notes: patience }
  const renewals = notes(vector, 'renewals00')
  if (renewals.length > 0) return { kind: 'memberNotes', topic: 'renewals', notes: renewals }
  const ended = notes(vector, 'endedcuts0')
  if (ended.length > 0) return { kind: 'memberNotes', topic: 'endedCuts', notes: ended }
  const arrivals = notes(vector, 'arrival000')
  if (arrivals.length > 0) return { kind: 'memberNotes', topic: 'arrivals', notes: arrivals }
  const caughtUp = notes(vector, 'caughtup00')
  if (caughtUp.length > 0) return { kind: 'memberNotes', topic: 'caughtUp', notes: caughtUp }
  const [secret] = notes(vector, 'secretid00')
  if (secret !== undefined) return { kind: 'secret', id: secret[0] === 'none' ? undefined : secret[0] }
  const raised = notes(vector, 'raisedmax0')
  if (raised.length > 0) return { kind: 'memberNotes', topic: 'raisedLimitBytes', notes: raised }
  return limits.length > 0 ? { kind: 'memberNotes', topic: 'memoryBytesMax', notes: limits } : undefined
}

function earlyFloor(vector: Vector, floor: number): object | undefined {
  const [slack] = notes(vector, 'slack00000')
  const cuts = notes(vector, 'cut0000000').map(([, cut]) => cut)
  const kind = notes(vector, 'stable0000').length > 0 ? 'sparingFloor' : 'earlyFloor'
  const stubs = notes(vector, 'stubs00000').length > 0 ? { makesStubs: true } : {}
  return slack && { kind, floor, cuts, slack: slack[1], ...stubs }
}

/** A vector whose times are all 0 names founders. */
function founders(versionVector: Vector): object {
  const isZero = versionVector.length > 0 && versionVector.every(([, time]) => time === 0)
  return isZero ? { kind: 'founders', runs: versionVector.map(([run]) => run) } : { kind: 'vector', versionVector }
}
