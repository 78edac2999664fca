/** What the comparison needs from each store: three servers, and the same calls through its usual client. */

import type { Scope } from '../../support/scope.ts'
import type { Subprocess } from '../../support/subprocess.ts'

export const HOST = '127.0.0.1'
/** The time limit for a start, an election or a catch-up. */
export const WAIT_MS = 30_000
/** How long a lock outlives its holder. */
export const LOCK_MS = 10_000

export interface Member {
  readonly name: string
  readonly folder: string
  /** The port at which the other members reach it, through a proxy if they are distant. */
  readonly advertisedPort: number
  /** The port at which it listens for the other members. */
  readonly port: number
  /** For the clients of etcd and NATS, and for the sentinel of Valkey. */
  readonly secondPort: number
}

export interface Cluster {
  /** A built checkout of hearsay, or the folder in which the peers are installed. */
  readonly home: string
  readonly members: readonly [Member, Member, Member]
  readonly isDistant: boolean
}

/** Stored as JSON, which every reader parses. */
export interface Value {
  readonly serial: number
  readonly padding: string
}

/** What a compare-and-swap compares: a version, a revision or the former value. */
export type Token = object | string | number

export interface Entry {
  readonly key: string
  readonly value: Value
  readonly token: Token
}

export interface Transactions {
  /** May return a stale entry. */
  read(key: string): Promise<Entry>
  /** Writes both values in one step, as durably as `put`. Rejects unless both keys still have these tokens. */
  swapBoth(one: Entry, other: Entry): Promise<unknown>
}

export interface Connection extends AsyncDisposable {
  /** May return a stale value. */
  get(key: string): Promise<Value | undefined>
  /** Resolves when two of the three members have synced the write. */
  put(key: string, value: Value): Promise<unknown>
  /** Replaces `put` for a watched key, in a store whose watchers do not get the values of plain writes. */
  putAndPublish?(key: string, value: Value): Promise<unknown>
  /** As durable as `put`. Without a token, it creates the key. Resolves with the next token, or rejects on a mismatch. */
  swap(key: string, value: Value, token: Token | undefined): Promise<Token>
  readonly transactions?: Transactions
  /** Takes a free lock that expires with its holder, and resolves with its release. Rejects if the lock is held. */
  lock?(name: string): Promise<() => Promise<unknown>>
  /** The prefix ends with a dot. The values may be stale, and in any order. */
  scan(prefix: string): Promise<Value[]>
  /** Resolves when the watch is active. It ends with the connection. */
  watch(key: string, onValue: (value: Value) => void): Promise<unknown>
}

export interface Driver {
  /** Undefined during an election. A store without a leader returns its first member. */
  findLeader(): Promise<Member | undefined>
  /** Connects an application at the site of this member. */
  connect(member: Member): Promise<Connection>
  /** Returns a connection that outlives the leader. By default, one to a follower is used. */
  connectWithFailover?(): Promise<Connection>
}

export interface Requirements {
  readonly program: string
  readonly versionMin: string
  /** How to get the program into the `bin` of this folder. */
  advice(home: string): string
  /** The exact versions of the packages that `npm ci` does not install. */
  readonly packages: Readonly<Record<string, string>>
}

export interface Store {
  /** Only peers have them. */
  readonly requirements?: Requirements
  /** Whether its connections have `lock`. */
  readonly hasLocks?: true
  /** Whether its connections have `transactions`. */
  readonly hasTransactions?: true
  /** Runs in the main process. Returns the servers in the order of their members, followed by any sentinels. */
  start(scope: Scope, cluster: Cluster): Promise<Subprocess[]>
  /** Runs in the application's process, and its resources end with that. */
  open(cluster: Cluster): Promise<Driver>
}
