/** Loaded first in the child processes of `host-names.ts`, where it answers `dns.lookup` from their file. */

import dns from 'node:dns'
import { readFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { isIP, type LookupFunction } from 'node:net'
import type { AddressesByName } from './host-names.ts'

const { HOST_NAMES_FILE = '' } = process.env
const systemLookup = dns.lookup

const lookup: LookupFunction = (name, options, done) => {
  if (isIP(name) !== 0) return systemLookup(name, options, done)
  const addresses: AddressesByName = JSON.parse(readFileSync(HOST_NAMES_FILE, 'utf8'))
  const found = (addresses[name] ?? []).map((address) => ({ address, family: 4 }))
  const [first] = found
  setImmediate(() => {
    if (first === undefined) done(Object.assign(new Error(`getaddrinfo ENOTFOUND ${name}`), { code: 'ENOTFOUND' }), '')
    else if (options.all) done(null, found)
    else done(null, first.address, first.family)
  })
}

Object.assign(dns, { lookup })
syncBuiltinESMExports()
