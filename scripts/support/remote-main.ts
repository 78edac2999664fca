/** The child process of `remote-module.ts`: loads a module, answers the calls of the parent, and ends with the parent. */

import type { Answer } from './remote-module.ts'

const module = await import(process.argv[2] ?? '')

process.on('disconnect', () => process.exit())
process.on('message', ({ id, name, args }: { id: number; name: string; args: unknown[] }) => {
  new Promise((resolve) => resolve(module[name](...args))).then(
    (value) => process.send?.({ id, value } satisfies Answer),
    (error: unknown) => process.send?.({ id, error } satisfies Answer),
  )
})
// The parent may have ended while the module loaded.
if (!process.connected) process.exit()
