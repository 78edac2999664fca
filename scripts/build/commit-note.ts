/** Notes the commit of a build, so that `hearsay --version` tells it apart from others. */

import { spawnSync } from 'node:child_process'
import { existsSync, unlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** `root` is the folder of the repository. Unpacked sources have no commit, also within a clone of another project. */
export function noteCommit(root: string): void {
  const file = join(root, 'dist/src/commit.json')
  const describe = ['describe', '--always', '--exclude=*', '--abbrev=8', '--dirty']
  const { status, stdout } = existsSync(join(root, '.git'))
    ? spawnSync('git', describe, { cwd: root, encoding: 'utf8' })
    : { status: 1, stdout: '' }
  if (status === 0) writeFileSync(file, `${JSON.stringify({ commit: stdout.trim() })}\n`)
  else if (existsSync(file)) unlinkSync(file)
}
