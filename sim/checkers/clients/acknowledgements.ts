/**
 * I23: acknowledgements count disks correctly. A write that is acknowledged for n disks has been on n disks, so it
 * survives the loss of any n − 1 of them. I3 and I4 check that it does survive.
 */

import type { OriginId } from '../../../src/core/model/origin.ts'
import type { Ack } from '../../../src/core/model/write-request.ts'
import { Violation } from '../../history/violation.ts'
import type { Checker, Scene } from '../../oracle/checker.ts'
import { repliesIn } from '../../oracle/replies.ts'
import { addSeen } from '../../oracle/wiped-writes.ts'

/** All writes that the disk of a node has ever held. */
interface Disk {
  /** Number of records that the checker has read. */
  read: number
  readonly seen: Map<OriginId, number>
}

export function acknowledgements(scene: Scene): Checker {
  const { ledger, duplicates } = scene
  const disks = new Map<string, Disk>()
  /** Process → operation number of a pending write → its requested `ack`. */
  const asked = new WeakMap<object, Map<number, Ack>>()
  const checker: Checker = {
    id: 'I23',
    rule: 'a write is on at least as many disks as its acknowledgement says, and these are enough for the requested ack',
    diskReplaced({ name }) {
      // Writes on the old disk still count. The checker reads the new disk from its beginning.
      const disk = disks.get(name)
      if (disk !== undefined) disk.read = 0
    },
    handles: { inputs: ['durable', 'write'], effects: ['reply', 'replies'] },
    stepped({ name, host }, _now, input, effects) {
      if (host === undefined) return
      if (input.kind === 'durable') diskOf(name)
      const { replica } = host
      if (input.kind === 'write') {
        const acks = asked.get(replica) ?? new Map<number, Ack>()
        asked.set(replica, acks.set(input.op, input.options?.ack ?? 1))
      }
      for (const { op, version, acks, isEnough } of repliesIn(effects)) {
        const ack = asked.get(replica)?.get(op)
        if (ack === undefined) continue
        asked.get(replica)?.delete(op)
        if (!replica.coverage.versionVector.covers(version))
          throw new Violation(
            checker,
            `${name} acknowledges version ${version.time} of ${version.origin}, which it does not hold`,
          )
        // An `ack` of 1 depends on the fsync mode: I4 checks it.
        if (ack === 1) continue
        // A touch of a missing key writes nothing.
        if (version.time === 0) continue
        const isOn = ({ seen }: Disk): boolean => (seen.get(version.origin) ?? 0) >= version.time
        const isOnDuplicateOf = (name: string): boolean =>
          [...duplicates].some(([node, own]) => node.nodeName === name && isOn(diskOf(node.name, own)))
        const holders = scene.machines.filter(({ name }) => isOn(diskOf(name)) || isOnDuplicateOf(name))
        if (holders.length < acks)
          throw new Violation(
            checker,
            `${name} says that ${acks} disks hold version ${version.time} of ${version.origin}, but ${holders.length} disks hold it`,
          )
        const members = replica.members.size + 1
        const needed = ack === 'all' ? members : ack === 'majority' ? (members + 1) / 2 : ack
        if (isEnough && acks < needed)
          throw new Violation(checker, `${name} says that ${acks} of ${members} members are enough for ack ${ack}`)
      }
    },
  }
  const diskOf = (name: string, source = ledger): Disk => {
    const disk = disks.getOrInsertComputed(name, () => ({ read: 0, seen: new Map<OriginId, number>() }))
    const durable = source.durable.get(name) ?? 0
    // A crash may have lost the tail of the log, so reading continues at its new end.
    const from = Math.min(disk.read, durable)
    const records = source.recordsOf(name)
    for (let at = from; at < durable; at++) {
      const record = records[at]
      if (record !== undefined) addSeen(disk.seen, record)
    }
    disk.read = durable
    return disk
  }
  return checker
}
