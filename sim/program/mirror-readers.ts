/** Clients mirror the keys of the other workloads while they fail over between nodes. I39 checks the mirrors. */

import { string } from '../../src/client/codecs/codec.ts'
import type { StatusChange } from '../../src/client/connection/connection.ts'
import type { HearsayError } from '../../src/core/errors.ts'
import type { Rng } from '../../src/core/model/rng.ts'
import { anyOf, between, shuffled } from '../faults/family/draw.ts'
import type { Program } from './program.ts'
import { disturbLine } from './unsteady-line.ts'

const CLIENTS = 2
const PREFIXES = ['', '', '', 'k', 'k1'] as const
/** Share of mirrors that are closed and replaced during the run. */
const REPLACED_SHARE = 0.3

export async function keepMirrors(program: Program, forMs: number): Promise<void> {
  const readers = Array.from({ length: CLIENTS }, (_, at) => read(program, program.rng(`mirror ${at}`), forMs))
  await Promise.all(readers)
}

/** The last mirror stays open, so that it can be compared with its node at the end of the run. */
async function read(program: Program, rng: Rng, forMs: number): Promise<void> {
  const onStatus = ({ node }: StatusChange): void => {
    if (node !== undefined) program.tell((listener) => listener.mirrorConnected?.(program.placeOf(client), node))
  }
  const client = program.connect<string>(shuffled(rng, program.nodes), { codec: string, discover: false, onStatus })
  const open = (): Disposable => {
    const prefix = anyOf(rng, PREFIXES)
    const onReset = (error: HearsayError | undefined): void => {
      if (error?.code === 'ERR_BEHIND') program.tell((listener) => listener.mirrorFellBehind?.(mirror))
    }
    const mirror = client.mirror({ prefix, onReset })
    mirror.subscribe(() => program.count('mirrorChanges'))
    program.tell((listener) => listener.mirrorOpened?.({ name: program.placeOf(client), client, prefix, mirror }))
    return mirror
  }
  const disturbed = disturbLine(program, rng, client, program.now() + forMs)
  const first = open()
  if (rng() < REPLACED_SHARE) {
    await program.sleep(between(rng, 0, forMs))
    first[Symbol.dispose]()
    open()
  }
  await disturbed
}
