/**
 * Changes what `import` gives for some functions of built-in modules. Node.js can only copy the exports for `require` of all
 * modules at once, which would also copy the mocks of a test, and keep them after the test has restored them.
 */

import * as childProcess from 'node:child_process'
import * as crypto from 'node:crypto'
import * as dns from 'node:dns'
import * as dnsPromises from 'node:dns/promises'
import * as fs from 'node:fs'
import * as fsPromises from 'node:fs/promises'
import * as http from 'node:http'
import * as https from 'node:https'
import { syncBuiltinESMExports } from 'node:module'
import * as net from 'node:net'
import * as os from 'node:os'
import * as process from 'node:process'
import * as timers from 'node:timers'
import * as timersPromises from 'node:timers/promises'

export type Import = readonly [exports: object, name: string, value: unknown]

/** The modules that tests mock. */
const MOCKED = [
  ...[childProcess, crypto, dns, dnsPromises, fs, fsPromises, http, https],
  ...[net, os, process, timers, timersPromises],
] as const

/** The imported functions whose export for `require` has been replaced. */
function unmockedImports(): Import[] {
  return MOCKED.flatMap((imports) => {
    const exports: object = Reflect.get(imports, 'default')
    return Object.entries(Object.getOwnPropertyDescriptors(exports))
      .filter(([name, { value }]) => typeof value === 'function' && name in imports)
      .map(([name]): Import => [exports, name, Reflect.get(imports, name)])
      .filter(([, name, value]) => value !== Reflect.get(exports, name))
  })
}

export function setImports(changes: readonly Import[]): void {
  const imports = [...unmockedImports(), ...changes]
  const required = imports.map(([exports, name]): Import => [exports, name, Reflect.get(exports, name)])
  for (const [exports, name, value] of imports) Reflect.set(exports, name, value)
  syncBuiltinESMExports()
  for (const [exports, name, value] of required) Reflect.set(exports, name, value)
}
