/** `history`, `revert`, `conflicts` and the careful forms of `import`, at real nodes. */

import { describe, expect, it } from 'vitest'
import { REVISIONS } from '../../src/core/model/history-key.ts'
import { eventually, startClient, startCluster, startNode, startVoter } from '../support/nodes.ts'
import { ends } from './command.ts'
import { at, contents, linesOf, mark, RECORDING } from './history-setup.ts'

const secret = 'a7'.repeat(8) + '0123456789abcdef'.repeat(3)

/** c writes 80 and deletes tea while it is cut off. a and then b overwrite both keys. */
async function afterPartition() {
  const [a, b, c] = await startCluster('abc', { ...RECORDING, faults: true })
  for (const key of ['shop/milk', 'shop/tea']) await a.put(key, 100, { ack: 'all' })
  const { admin } = startClient(c.url, { discover: false })
  await admin.fault(['a', 'b'])
  await eventually(() => c.members().every(({ linked }) => !linked))
  await c.put('shop/milk', 80)
  await c.delete('shop/tea')
  const since = await mark()
  for (const key of ['shop/milk', 'shop/tea']) {
    await a.put(key, 110, { ack: 2 })
    await b.put(key, 120, { ack: 2 })
  }
  await admin.fault([])
  await eventually(() => [a, b, c].every((node) => node.status().keyHistory?.revisions === 8))
  return { a, b, c, since }
}

describe('after a partition', () => {
  it('history shows both sides, and marks the lost put and delete', async () => {
    const { a } = await afterPartition()
    const listed = linesOf(await at(a, 'history --json'))
    expect(listed.map(({ node }) => node).join('')).toBe('bacabaca')
    expect(listed.filter(({ lost }) => lost)).toMatchObject([
      { key: 'shop/milk', node: 'c', before: { value: 100 }, after: { value: 80 } },
      { key: 'shop/tea', node: 'c', after: null },
    ])
  })

  it('conflicts lists both at any node', async () => {
    const { a } = await afterPartition()
    const found = linesOf(await at(a, 'conflicts --json'))
    expect(found).toMatchObject([{ key: 'shop/tea', lost: { kind: 'tombstone' } }, { key: 'shop/milk' }])
    expect((await at(a, 'conflicts')).stdout).toMatch(/shop\/milk .* UTC +probable/)
  })

  it('reverting the winners restores the writes that lost to them', async () => {
    const { a, since } = await afterPartition()
    await at(a, `revert shop/ --since ${since} --yes`)
    expect(await contents(a)).toEqual({ milk: 80 })
  })
})

it('conflicts names a member that it cannot ask', async () => {
  const hub = await startNode()
  await startNode({ name: 'shop', dialOnly: true, seeds: [hub.url] })
  await eventually(() => hub.members().length === 2)
  expect(await at(hub, 'conflicts')).toEqual(ends(0, 'could not ask shop'))
})

it.each(['revert  --since 1h', 'history  --erase'])('%s says that an empty prefix means all keys', async (line) => {
  const node = await startNode(RECORDING)
  await node.put('shop/k', 1)
  expect(await at(node, line, { terminal: true, stdin: 'n\n' })).toEqual(ends(1, 'all keys?'))
  expect(await at(node, `${line} --yes`)).toEqual(ends(0, 'applies to all keys'))
})

describe('with tokens', () => {
  it('reading needs the right to read the prefix, and erasing needs admin', async () => {
    const node = await startNode({ ...RECORDING, secret })
    await node.put('shop/k', 'confidential')
    const [stored = ''] = await node.keys(REVISIONS).toArray()
    const narrow = startClient(node.url, { token: await node.token({ name: 'n', write: ['shop/', '\u{10ffff}'] }) })
    const refused = { code: 'ERR_NOT_ALLOWED' }
    await expect(narrow.keys(REVISIONS).toArray()).rejects.toMatchObject(refused)
    await expect(narrow.get(stored)).rejects.toMatchObject(refused)
    expect(await narrow.keys('\u{10ffff}').toArray()).toEqual([])
    const shop = { env: { HEARSAY_TOKEN: await node.token({ name: 'shop', read: 'shop/' }) } }
    expect((await at(node, 'history shop/', shop)).stdout).toContain('confidential')
    const env = { HEARSAY_TOKEN: await node.token({ name: 'wide', write: [''] }) }
    expect((await at(node, 'history', { env })).stdout).toContain('confidential')
    expect(await at(node, 'history --erase --yes', { env })).toEqual(ends(5, 'admin'))
  })
})

describe('history', () => {
  it('erases the selected revisions, and reports that as a gap', async () => {
    const node = await startNode(RECORDING)
    for (const key of ['shop/a', 'shop/b']) await node.put(key, 1)
    expect(await at(node, 'history shop/a --erase')).toEqual(ends(2, 'set --yes to erase 1 revision'))
    await at(node, 'history shop/a --erase --yes')
    const listed = await at(node, 'history --json')
    expect(linesOf(listed)).toMatchObject([{ key: 'shop/b' }])
    expect(listed.stderr).toContain('revisions were erased')
  })

  it('keeps control characters out of the table, and long keys apart', async () => {
    const node = await startNode(RECORDING)
    const long = `shop/${'k'.repeat(1_000)}`
    for (const value of ['\u001b[2J', '\n']) for (const end of ['\u001b', '\n']) await node.put(long + end, value)
    const { stdout } = await at(node, 'history')
    expect(stdout.split('\n')).toHaveLength(6)
    expect(stdout).not.toContain('\u001b')
    await at(node, 'revert shop/ --since 1h --yes')
    expect(await node.count()).toBe(0)
  })

  it.each([
    ['history other/', 0, 'no history is kept for "other/"'],
    ['history --since 2026-03-01T10:00', 2, 'needs a time zone'],
    ['history --since 2026-02-30T10:00Z', 2, 'must be a duration'],
    ['history --since 1m --until 1h', 2, 'must not be later'],
    ['events --since 2020-03-01T10:00Z', 0, ''],
    ['events --since 9999999999', 2, 'in the future'],
    ['revert shop/', 2, 'needs --since'],
  ])('explains %s', async (line, code, words) => {
    expect(await at(await startNode(RECORDING), line)).toEqual(ends(code, words))
  })
})

describe('revert', () => {
  async function afterMistake() {
    const [a, b] = await startCluster('ab', RECORDING)
    await a.put('shop/offer', 5, { ttl: 3_600_000 })
    await a.counter('shop/stock').add(50)
    await a.map('shop/cart').set('milk', 1)
    await a.put('shop/egg', 100, { ack: 'all' })
    const since = await mark()
    await b.deletePrefix('shop/')
    await b.put('shop/junk', 1, { ack: 'all' })
    await a.counter('shop/stock').add(500)
    await a.put('shop/egg', 140)
    return { a, b, since }
  }

  it('writes nothing in a dry run, or without a confirmation', async () => {
    const { a } = await afterMistake()
    expect((await at(a, 'revert shop/ --since 1h --by b --dry-run')).stdout).toContain('would restore 3 keys')
    expect(await at(a, 'revert shop/ --since 1h --by b')).toEqual(ends(2, 'set --yes'))
    expect(await at(a, 'revert shop/ --since 1h --by b', { terminal: true, stdin: 'n\n' })).toEqual(ends(1, 'nothing'))
    expect(await contents(a)).toEqual({ egg: 140, junk: 1, stock: 500 })
  })

  it('restores values, expiries and counters once, and reports the rest', async () => {
    const { a } = await afterMistake()
    const first = await at(a, 'revert shop/ --since 1h --by b --yes')
    expect(first.code).toBe(1)
    expect(first.stdout).toMatch(/skipped shop\/cart: .*a map\nskipped shop\/egg: changed since/)
    expect((await at(a, 'revert shop/ --since 1h --by b --yes')).stdout).toContain('restored 0 keys')
    expect(await contents(a)).toEqual({ egg: 140, offer: 5, stock: 550 })
    expect((await a.getEntry('shop/offer'))?.expiresAt).toBeDefined()
  })

  it('counts a counter once beside another revert and increments', async () => {
    const { a, since } = await afterMistake()
    const reverts = Promise.all([1, 2, 3].map(() => at(a, `revert shop/stock --since ${since} --yes`)))
    const stock = startClient(a.url).counter('shop/stock')
    for (let added = 0; added < 50; added++) await stock.add(1)
    await reverts
    expect(await a.get('shop/stock')).toBe(600)
  })

  it('is undone by its time, but not by a period that has slid past the mistake', async () => {
    const { a } = await afterMistake()
    const since = await mark()
    await at(a, 'revert shop/ --since 1h --by b --yes')
    // Node a has made the revert, so this selects it without the mistake.
    await at(a, 'revert shop/junk --since 1h --by a --yes')
    expect(await a.has('shop/junk')).toBe(false)
    for (const _ of [1, 2]) await at(a, `revert shop/ --since ${since} --yes`)
    expect(await contents(a)).toEqual({ egg: 140, junk: 1, stock: 500 })
  })

  // Node b makes the mistakes, and c records nothing.
  it.each([
    ['b put 1, a put 1', 1],
    ['a put 1, b del, a del', undefined],
    ['a put 100, b put 90, a add 500, b del', 600],
    ['b put 0, a add 500, b del', 500],
    ['a put 100, b del, a add 500', 600],
    ['a add 50, b expire 30', 50],
    ['a add 50, b del, c put 48', 48],
    ['a add 50, b del, c put 48, a add 1', 49],
    ['a put 1, b put 2, c put 3, b put 4', 3],
    ['a put 1, b put 2, a touch', 2],
  ])('after %s, two runs leave %s', async (steps, expected) => {
    const [a, b] = await startCluster('ab', RECORDING)
    const c = await startNode({ name: 'c', seeds: [a.url, b.url] })
    const key = 'shop/k'
    for (const step of steps.split(', ')) {
      const [name, verb, number] = step.split(' ')
      const node = [a, b, c].find((one) => one.name === name) ?? a
      if (verb === 'del') await node.delete(key)
      else if (verb === 'add') await node.counter(key).add(Number(number))
      else if (verb === 'touch') await node.touch(key, { ttl: 3_600_000 })
      else await node.put(key, Number(number), verb === 'expire' ? { ttl: 100 } : {})
      await node.put('barrier', 1, { ack: 3 })
      if (verb === 'expire') await eventually(() => !a.hasSync(key))
    }
    for (const _ of [1, 2]) {
      await at(a, 'revert shop/ --since 1h --by b --yes')
      expect(await a.get(key)).toBe(expected)
    }
  })

  it('keeps the result of a later revert that is not selected', async () => {
    const [a, b] = await startCluster('ab', RECORDING)
    await a.put('shop/k', 1)
    const since = await mark()
    await a.put('shop/k', 2, { ack: 2 })
    await b.put('shop/k', 3, { ack: 2 })
    for (const by of ['', ' --by b']) await at(a, `revert shop/ --since ${since} --yes${by}`)
    expect(await a.get('shop/k')).toBe(1)
  })

  it('fails for a prefix without a history', async () => {
    const { code } = await at(await startNode(RECORDING), 'revert other/ --since 1h --yes')
    expect(code).toBe(1)
  })

  it('undoes an agreed write by an agreed write', async () => {
    const node = await startVoter(RECORDING)
    await node.put('shop/k', 1, { agree: true })
    const since = await mark()
    await node.put('shop/k', 2, { agree: true })
    await at(node, `revert shop/ --since ${since} --yes`)
    const [latest] = linesOf(await at(node, 'history --json'))
    expect(latest).toMatchObject({ agreed: true, revert: true, after: { value: 1 } })
  })

  it('displaces no revision that a later run needs', async () => {
    const node = await startNode({ ...RECORDING, memoryBytesMax: 32 * 2 ** 20 })
    const keys = Array.from({ length: 2_500 }, (_, index) => `shop/${9_999 - index}`)
    await node.batch(keys.map((key) => ({ type: 'put', key, value: 'v'.repeat(1_000) })))
    const since = await mark()
    for (const key of keys) await node.delete(key)
    for (const prefix of ['shop/8', 'shop/']) await at(node, `revert ${prefix} --since ${since} --yes`)
    expect(await node.count()).toBe(keys.length)
  })
})

describe('import', () => {
  const records = [
    { key: 'shop/kept', value: 1 },
    { key: 'shop/new', value: 2 },
    { key: 'shop/new', value: 3 },
    { key: 'shop/cart', value: 'plain' },
    { key: 'shop/cart', type: 'map', value: { tea: 1 } },
    { key: 'shop/n', type: 'counter', value: 4 },
  ].map((record) => JSON.stringify(record))

  it('--missing-only keeps every existing value', async () => {
    const node = await startNode()
    await node.put('shop/kept', 0)
    await node.map('shop/cart').set('milk', 1)
    const ended = await at(node, 'import --missing-only --json', { stdin: records.join('\n') })
    expect(linesOf(ended)).toMatchObject([{ imported: 2, existing: 4 }])
    expect(await contents(node)).toEqual({ kept: 0, new: 2, cart: { milk: 1 }, n: 4 })
  })

  it('--dry-run lists the keys, and writes nothing', async () => {
    const node = await startNode()
    await node.put('shop/kept', 0)
    const { stdout } = await at(node, 'import --dry-run', { stdin: records.slice(0, 2).join('\n') })
    expect(stdout).toBe('would replace shop/kept\nwould create shop/new\n')
    expect(await contents(node)).toEqual({ kept: 0 })
  })
})
