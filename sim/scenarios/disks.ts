/** Scenarios in which disks lose data, are full, or fail. */

import type { FileLossKind } from '../disk/sim-disk.ts'
import type { Fault } from '../faults/index.ts'
import type { Scenario } from './scenario.ts'

/** Cuts the power `afterMs` after the start of disk write number `atWrite`. A sync takes up to about 6 ms. */
function powerLoss(node: string, atMs: number, atWrite: number, afterMs: number): Fault {
  return { kind: 'powerLoss', node, atMs, forMs: 4_000, atWrite, afterMs }
}

/** A restarted node must truncate the torn tail of its log instead of reading it as a record. */
export const lostTail: Scenario = {
  name: 'lost-tail',
  text: 'Machines lose power within milliseconds of a write. Their disks may lose, tear or garble unsynced data, but no acknowledged write is lost.',
  nodes: 3,
  seconds: 45,
  // At this rate, some writes are queued while others are being synced.
  opsPerSecond: 100,
  faults: [
    powerLoss('n1', 3_000, 1, 0),
    powerLoss('n2', 8_000, 3, 1),
    powerLoss('n3', 13_000, 2, 2),
    powerLoss('n1', 18_000, 5, 3),
    powerLoss('n2', 23_000, 1, 4),
    powerLoss('n3', 28_000, 4, 5),
    // A site-wide power failure. Writes that were not replicated yet must be recovered from their author's disk.
    powerLoss('n1', 34_000, 2, 1),
    powerLoss('n2', 34_000, 2, 2),
    powerLoss('n3', 34_000, 2, 3),
  ],
}

export const diskFull: Scenario = {
  name: 'disk-full',
  text: 'The disk of one node is full for ten seconds. Meanwhile the node refuses writes and serves reads. It accepts writes again as soon as the disk has space.',
  nodes: 3,
  seconds: 25,
  faults: [{ kind: 'fullDisk', atMs: 5_000, forMs: 10_000, node: 'n2', leftBytes: 0 }],
}

export const diskDead: Scenario = {
  name: 'disk-dead',
  text: 'The disk of one node starts to fail every sync. The node tries to rewrite its log. When that fails too, the node is read-only until it gets a working disk.',
  nodes: 3,
  seconds: 25,
  faults: [{ kind: 'failedSync', atMs: 5_000, forMs: 20_000, node: 'n2', syncs: 1_000_000 }],
}

const NODES = ['n1', 'n2', 'n3']

/** Each node loses a file in one of these ways. Then all stop cleanly at once, or lose power three seconds later. */
function fileLosses(atMs: number, place: number, ways: readonly FileLossKind[], end: 'stop' | 'powerLoss'): Fault[] {
  const losses = ways.map((how, at): Fault => ({ kind: 'lostFile', atMs, forMs: 0, node: `n${at + 1}`, place, how }))
  if (end === 'powerLoss') return [...losses, ...NODES.map((node) => powerLoss(node, atMs + 3_000, 1, 0))]
  const restart = { order: NODES, everyMs: 0, downMs: 500, isOrderly: true }
  return [...losses, { kind: 'rollingRestart', atMs: atMs + 20, forMs: 5_000, ...restart }]
}

export const lostFiles: Scenario = {
  name: 'lost-files',
  text: 'A job deletes, renames or truncates files of the log on all nodes, which then restart together. Each node has noticed the loss and written its data again, so no acknowledged write is lost.',
  nodes: 3,
  seconds: 45,
  // With more writes, the next checkpoint would replace a lost file before the restart.
  opsPerSecond: 4,
  faults: [
    ...fileLosses(3_000, 1, ['deleted', 'rotated', 'emptied'], 'powerLoss'),
    ...fileLosses(14_000, 1, ['renamed', 'copied', 'halved'], 'stop'),
    ...fileLosses(22_000, 0, ['halved', 'deleted', 'rotated'], 'powerLoss'),
    ...fileLosses(33_000, 0, ['emptied', 'renamed', 'deleted'], 'stop'),
    ...fileLosses(40_000, 1, ['emptied', 'rotated', 'copied'], 'stop'),
  ],
}

export const diskLies: Scenario = {
  name: 'disk-lies',
  text: 'While a node is cut off, its disk reports syncs without performing them. Then the machine loses power, and acknowledged writes are lost.',
  off: 'a node must trust its disk; only a copy on a second node before the acknowledgement would help',
  nodes: 3,
  seconds: 25,
  faults: [
    { kind: 'partition', atMs: 5_000, forMs: 10_000, parts: [['n2'], ['n1', 'n3']] },
    { kind: 'lyingSync', atMs: 9_000, forMs: 5_000, node: 'n2' },
    { kind: 'powerLoss', atMs: 10_000, forMs: 3_000, node: 'n2' },
  ],
}
