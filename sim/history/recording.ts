/**
 * The recording of a run, for the HTML report, the text trace and tests. The simulator records only on request, and
 * recording never influences the run. Times are simulated ms since the start of the run.
 */

import type { Broken } from './violation.ts'

export interface Recording {
  readonly seed: number
  /** The command that replays this run. */
  readonly replay: string
  /** Names in the order of the lanes: nodes first, then clients. */
  readonly nodes: readonly string[]
  readonly clients: readonly string[]
  /** What a user's program has connected and started. The clients of a process share its lane. */
  readonly program?: { readonly clients: readonly string[]; readonly processes: readonly RecordedProcess[] }
  /** The time at which faults and client operations ended. */
  readonly calmMs: number
  /** The time at which the simulator began to make calls of its own; undefined if the run failed or skipped them. */
  readonly finalChecksMs: number | undefined
  readonly endedMs: number
  readonly violation: RecordedViolation | undefined
  /** Why the run has tested less than its program asked for. */
  readonly warnings?: readonly string[]
  /** Sorted by `atMs`. */
  readonly events: readonly RecordedEvent[]
  /** These three lists are in order of time. */
  readonly isolations: readonly Isolation[]
  readonly divergences: readonly Divergence[]
  readonly lostUpdates: readonly RecordedLoss[]
  readonly vanishedWrites?: readonly VanishedWrite[]
}

export interface RecordedProcess {
  readonly name: string
  /** Those of all its runs. */
  readonly clients: readonly string[]
}

/** An acknowledged write that no node has at the end. */
export interface VanishedWrite {
  /** The time of the acknowledgement. */
  readonly atMs: number
  readonly node: string
  readonly version: string
  readonly keys: readonly string[]
}

/** A period in which a running node was cut off from the largest part of the cluster. */
export interface Isolation {
  readonly node: string
  readonly fromMs: number
  readonly toMs: number
}

/** A period in which the nodes held different data. */
export interface Divergence {
  readonly fromMs: number
  /** Undefined if they never agreed again. */
  readonly toMs: number | undefined
}

/** A lost update, whether or not a node has detected it. */
export interface RecordedLoss {
  readonly key: string
  readonly lost: ConcurrentWrite
  readonly kept: ConcurrentWrite
}

export interface ConcurrentWrite {
  readonly atMs: number
  /** The time of its version, which comes from the clock of its node. */
  readonly clockMs: number
  readonly node: string
  readonly version: string
  readonly isDelete: boolean
  /** Undefined for a delete, and for a value that was replaced before any reader could see it. */
  readonly value: string | undefined
  /** Where a long value differs from that of the other write, if their beginnings are equal. */
  readonly difference?: string | undefined
}

export interface RecordedViolation extends Broken {
  readonly atMs: number
  /** The key that the violation concerns, if any. */
  readonly key: string | undefined
  /** The node at which the checker found the violation, if any. */
  readonly node: string | undefined
}

export type RecordedEvent =
  /** A frame, at the time when its sender sent it. A lost frame has no `arrivedMs`. */
  | {
      readonly kind: 'frame'
      readonly atMs: number
      readonly from: string
      readonly to: string
      readonly arrivedMs: number | undefined
      readonly fate: Fate
      /** The kind of message: `push`, `gossip`, `digest`, `pull`, `piece`, `hello`, `get`, `written`, … */
      readonly what: string
      readonly group: MessageGroup
      /** A summary of its contents. */
      readonly words: string
      readonly keys: readonly string[]
      readonly bytes: number
    }
  /** A fault that lasts until `untilMs`. An empty `nodes` means that it affects all nodes. */
  | {
      readonly kind: 'fault'
      readonly atMs: number
      readonly untilMs: number
      readonly family: string
      /** A few words for the picture. `words` has all parameters. */
      readonly label: string
      readonly words: string
      readonly nodes: readonly string[]
      /** The calls of a program that were under way while it lasted, in words. Missing in a run without such calls. */
      readonly met?: string
      /** The process of a program that it strikes. */
      readonly process?: string
    }
  /** A client wrote this entry at `node`. */
  | RecordedChange<'write'>
  /** `node` received this entry from another node, and readers of `node` now see it. */
  | RecordedChange<'shown'>
  /** A client call, or an event that a program has received from a stream. `endedMs` is undefined if it never completed. */
  | {
      readonly kind: 'call'
      readonly atMs: number
      readonly endedMs: number | undefined
      readonly client: string
      readonly node: string
      readonly words: string
      /** An `open` call had no result when its process or the run ended. */
      readonly outcome: 'ok' | 'failed' | 'maybe' | 'open' | 'received'
      readonly keys: readonly string[]
      readonly process?: string | undefined
      /** For the call of a program: short forms of its other arguments, and of its result or error. */
      readonly given?: string | undefined
      readonly result?: string | undefined
      readonly error?: string | undefined
      /** The first thing that its process did after a pause in which a lease of this client had expired. */
      readonly isLate?: boolean
    }
  /** A lease from its grant to its end, an open watch, mirror or subscription, or one run of a process. */
  | {
      readonly kind: 'span'
      readonly of: 'lease' | 'stream' | 'run'
      readonly atMs: number
      readonly untilMs: number
      /** Empty for a run. */
      readonly client: string
      readonly process: string | undefined
      readonly words: string
      /** How it ended, unless it lasted until the end of the run. */
      readonly end?: string | undefined
    }
  /** The process of `node` changed its state: `up` when it serves, `down` after a crash. */
  | { readonly kind: 'process'; readonly atMs: number; readonly node: string; readonly state: ProcessState }
  /** The state of a node, recorded about once a second and at the end. */
  | { readonly kind: 'state'; readonly atMs: number; readonly node: string; readonly state: RecordedState }
  /** A log line of `node`; without `node` it is a line of the simulator, or a `remark` that a program has passed to `say`. */
  | {
      readonly kind: 'note'
      readonly atMs: number
      readonly node: string | undefined
      readonly text: string
      readonly remark?: string
    }

interface RecordedChange<Kind> {
  readonly kind: Kind
  readonly atMs: number
  readonly node: string
  readonly key: string
  readonly version: string
  /** Undefined for a delete. */
  readonly value: string | undefined
  /** For increments of a counter, field or score: the amount that is new to this node. */
  readonly added?: number | undefined
}

/** The events of these kinds. */
export type EventOf<Kind extends RecordedEvent['kind']> = Extract<RecordedEvent, { readonly kind: Kind }>

/** The purpose of a message. The report shows or hides each group as a whole. */
export type MessageGroup = 'replication' | 'repair' | 'membership' | 'consensus' | 'pubsub' | 'clients' | 'unreadable'

/** How the network treated a frame. */
export type Fate = 'usual' | 'lost' | 'doubled' | 'late' | 'held' | 'replayed' | 'corrupt'

export type ProcessState = 'starting' | 'up' | 'down' | 'paused' | 'resumed'

export interface RecordedState {
  readonly origin: string
  readonly keys: number
  readonly tombstones: number
  readonly fingerprint: string
  /** The version vector: origin → time of the latest seen write, in ms since the start of the run. */
  readonly seen: Readonly<Record<string, number>>
  /** The stable time, in ms since the start of the run; undefined when the node does not know it. */
  readonly stableMs: number | undefined
  /** Peers with an open link. */
  readonly links: readonly string[]
  /** The difference between the node's clock and true time, ms. */
  readonly clockOffMs: number
}
