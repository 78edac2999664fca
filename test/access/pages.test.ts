/** Which web pages may use a node without a secret. */

import { describe, expect, it } from 'vitest'
import { pageOfHost, refusalOfPage, siteOf } from '../../src/access/pages.ts'

const isAllowed = (origin: string, host: string, ...pages: string[]): boolean =>
  refusalOfPage({ origin, host }, { pages, address: 'ws://db1.example.com:7070' }) === undefined

describe('a web page', () => {
  it.each([
    ['of the machine of its user', 'http://localhost:5173', '127.0.0.1:7070'],
    ['of a loopback address', 'http://127.0.0.1:5173', 'db1:7070'],
    ['of a loopback address with IPv6', 'http://[::1]:5173', 'localhost:7070'],
    ['of the same address', 'http://10.0.0.5', '10.0.0.5:7070'],
    ['of the same IPv6 address', 'http://[fd00::5]', '[fd00::5]:7070'],
    ['of the same name in a local network', 'https://kv.home.arpa', 'kv.home.arpa:7070'],
    ['of the same name without a dot', 'http://db1:3000', 'db1:7070'],
    ['of the advertised name', 'https://db1.example.com', 'db1.example.com:7070'],
    ['of the advertised name, through a proxy that replaces the name', 'https://db1.example.com', '127.0.0.1:7070'],
  ])('%s may use the node', (_, origin, host) => {
    expect(isAllowed(origin, host)).toBe(true)
  })

  it.each([
    ['of a stranger', 'https://stranger.example', '127.0.0.1:7070'],
    ['of a stranger whose name leads to the node', 'http://stranger.example:7070', 'stranger.example:7070'],
    ['of a stranger whose name ends with a dot', 'http://stranger.example.', 'stranger.example.:7070'],
    ['of a name that only contains a local one', 'http://localhost.stranger.example', 'localhost:7070'],
    ['of a name that only begins like an address', 'http://127.0.0.1.stranger.example', '127.0.0.1:7070'],
    ['of another machine in the local network', 'http://10.0.0.6', '10.0.0.5:7070'],
    ['without a site, such as one in a sandbox', 'null', '127.0.0.1:7070'],
    ['with a malformed site', '//', '127.0.0.1:7070'],
    ['that names no host', 'http://localhost', ''],
  ])('%s may not use the node unless the option pages allows it', (_, origin, host) => {
    expect(isAllowed(origin, host, 'https://other.example')).toBe(false)
    expect(isAllowed(origin, host, '*')).toBe(true)
    const site = siteOf(origin)
    if (site !== undefined) expect(isAllowed(origin, host, site)).toBe(true)
  })

  it('without an Origin header is identified by its host name, whatever the port and scheme of a proxy', () => {
    const isKnown = (host: string): boolean => {
      const rule = { pages: ['https://kv.example.com:8443'], address: 'ws://db1:7070' }
      return refusalOfPage(pageOfHost(host, rule), rule) === undefined
    }
    expect(['kv.example.com:8443', 'KV.example.com', 'db1:7070', '10.0.0.5'].filter(isKnown)).toHaveLength(4)
    expect(['stranger.example', 'x.kv.example.com', ''].filter(isKnown)).toEqual([])
  })

  it('matches a site only if scheme, host and port are equal', () => {
    const isListed = (origin: string, entry: string): boolean => isAllowed(origin, 'kv.example.com', entry)
    expect(isListed('https://app.example.com', 'https://App.example.com:443/')).toBe(true)
    expect(isListed('chrome-extension://abc', 'chrome-extension://abc')).toBe(true)
    for (const other of ['http://app.example.com', 'https://app.example.com:444', 'https://x.app.example.com'])
      expect(isListed(other, 'https://app.example.com'), other).toBe(false)
  })
})
