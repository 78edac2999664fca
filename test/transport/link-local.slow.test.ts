/** A zone names an interface of the machine that dials, so each option takes one and no node advertises one. */

import type { NetworkInterfaceInfo } from 'node:os'
import { networkInterfaces } from 'node:os'
import { describe, expect, it, onTestFinished } from 'vitest'
import { hostNameOf } from '../../src/access/host-name.ts'
import { connect } from '../../src/client/index.ts'
import { createNode } from '../../src/node/create-node.ts'
import { zonedHost } from '../../src/transport/link-local.ts'
import { isAddress, linkUrl } from '../../src/transport/link-url.ts'
import { IS_WINDOWS } from '../support/system.ts'

const scoped = (scopeid: number): NetworkInterfaceInfo[] => [{ scopeid } as NetworkInterfaceInfo]
const INTERFACES = { lo: scoped(0), eth0: scoped(2), usb0: scoped(3) }
/** Windows identifies a zone by its number. */
const [ETH, USB] = IS_WINDOWS ? ['2', '3'] : ['eth0', 'usb0']

/** The addresses that a dial tries, in their order. */
function tried(address: string): Promise<unknown> {
  const zoned = zonedHost(address, new URL(linkUrl(address, '/') ?? ''), () => INTERFACES)
  return new Promise((resolve) => {
    if (zoned === undefined) resolve(undefined)
    zoned?.lookup('', { all: true }, (_, found) => resolve(Array.isArray(found) && found.map((one) => one.address)))
  })
}

describe('a link-local address', () => {
  it.each([`[fe80::1%${USB}]:7070`, `ws://[FE80::1%25${USB}]:7070/`])(
    'leads through its zone alone: %s',
    async (address) => {
      expect(await tried(address)).toEqual([`fe80::1%${USB}`])
    },
  )

  it('leads through each interface if it has no zone, unlike other addresses', async () => {
    expect(await tried('[fe80::1]:7070')).toEqual([`fe80::1%${ETH}`, `fe80::1%${USB}`])
    expect(await tried('[fd00::1]:7070')).toBeUndefined()
  })

  it('names a zone that this machine lacks', () => {
    expect(() => tried('[fe80::1%wlan9]:7070')).toThrow('this machine has no interface wlan9 with a link-local address')
  })

  it('is malformed with an empty zone, or without a port', () => {
    expect(['[fe80::1%]:7070', '[fe80::1%eth0]', 'fe80::1%eth0:7070'].filter(isAddress)).toEqual([])
  })

  it('is the same host with and without its zone', () => {
    expect(hostNameOf('http://[fe80::1%eth0]:7070')).toBe('[fe80::1]')
  })
})

const hasIpv6 = networkInterfaces().lo?.some(({ address }) => address === '::1') === true

it.runIf(hasIpv6)('takes a zone in listen, seeds and connect, and advertises none', async () => {
  const a = await createNode({ name: 'a', listen: '[::1%lo]:0', logLevel: 'silent' })
  onTestFinished(() => a.close())
  expect(a.url).toMatch(/^ws:\/\/\[::1\]:\d+$/)
  const zoned = a.url.replace(']', '%lo]')
  const b = await createNode({ name: 'b', listen: '[::1%25lo]:0', seeds: [zoned], logLevel: 'silent' })
  onTestFinished(() => b.close())
  const client = connect(zoned)
  onTestFinished(() => client.close())
  await client.put('k', 1)
  for await (const { type } of b.watch('k')) if (type === 'put') break
  expect(await b.get('k')).toBe(1)
})
