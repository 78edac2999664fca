/** `hearsay elect` must not wait for processes that have exited, even if nobody reaps them. */

import { expect } from 'vitest'
import { hasOnlyZombies } from '../../src/cli/elect/zombies.ts'
import { spawnProgram } from '../support/programs.ts'
import { itNeeds } from '../support/system.ts'

itNeeds('linux')('tells a running process group from one that nobody has reaped', async () => {
  // `sleep` never reaps the child that it inherits from the shell.
  const member = 'until grep -qx sleep /proc/$PPID/comm; do :; done; echo $$; exec sleep 60'
  const parent = spawnProgram('sh', ['-c', `setsid sh -c '${member}' & exec sleep 60`])
  await parent.until(/\d+\n/)
  const groupId = Number(parent.stdout.text)
  expect(await hasOnlyZombies(groupId)).toBe(false)
  process.kill(groupId, 'SIGKILL')
  await expect.poll(() => hasOnlyZombies(groupId)).toBe(true)
})
