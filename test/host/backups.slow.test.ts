/** A backup is frozen when too many records wait for it. */

import { describe, expect, it, vi } from 'vitest'
import { HOST_DEFAULTS } from '../../src/host/host-options.ts'
import { ModelState } from '../storage/checkpoint/model-state.ts'
import { write } from '../storage/log-fixture.ts'
import { backupsOf, checkpointOf, factsIn, MIB, rest } from './backups-setup.ts'

describe('a backup', () => {
  it('is frozen once when too many records wait, and then takes no further ones', () => {
    const state = new ModelState()
    const freeze = vi.fn()
    const backups = backupsOf(state, { snapshot: () => checkpointOf(state, { freeze }) })
    const backup = backups.begin()
    const large = write(1, MIB)
    state.apply(large)
    for (let bytes = 0; bytes <= HOST_DEFAULTS.backupQueueBytesMax; bytes += MIB) backups.recordAppended(large)
    backups.tick(0)
    backups.recordAppended(write(2))
    backups.tick(0)
    expect(freeze).toHaveBeenCalledTimes(1)
    expect(factsIn(Buffer.concat(rest(backup, 4 * MIB)))).toEqual(state.facts())
  })
})
