/** Keys, watches and cluster state over plain HTTP on real nodes, as curl and browsers use them. */

import { beforeEach, describe, expect, it } from 'vitest'
import { freePorts } from '../../scripts/support/free-ports.ts'
import type { HearsayNode } from '../../src/node/create-node.ts'
import { eventually, startWaitingNode } from '../support/nodes.ts'
import { exchange } from '../transport/sockets.ts'
import { aNode, askOf, SECRET } from './http-routes-setup.ts'

async function codeOf(response: Response): Promise<string> {
  return `${response.status} ${((await response.json()) as { error: { code: string } }).error.code}`
}

/** The events of a stream, as they arrive. */
async function* eventsOf(response: Response): AsyncGenerator<{ id: string; event: string; data: string }> {
  const decoder = new TextDecoder()
  let rest = ''
  for await (const chunk of response.body as AsyncIterable<Uint8Array>) {
    const parts = (rest + decoder.decode(chunk, { stream: true })).split('\n\n')
    rest = parts.pop() ?? ''
    for (const part of parts) {
      const fields = Object.fromEntries(part.split('\n').map((line) => line.split(/: (.*)/s)))
      if (fields.data !== undefined) yield fields as { id: string; event: string; data: string }
    }
  }
}

let node: HearsayNode<Uint8Array>
let ask: ReturnType<typeof askOf>

beforeEach(async () => {
  node = await aNode()
  ask = askOf(node)
})

describe('/kv/KEY', () => {
  it('changes single fields and members', async () => {
    const send = async (line: string): Promise<number> => {
      const [method = '', path, body = null] = line.split(' ')
      return (await askOf(node)(`kv/${path}`, { method, body })).status
    }
    const puts = ['PUT s?member=a%20b', 'PUT s?member=x', 'PUT m?field=a 1', 'PUT m?field=x 2', 'PUT r?member=a 1.5']
    for (const line of [...puts, 'PUT r?member=x 2', 'DELETE s?member=x', 'DELETE m?field=x', 'DELETE r?member=x'])
      expect(await send(line), line).toBe(204)
    for (const line of ['PUT s?field=a 1', 'PUT r?member=a', 'DELETE m?member=a'])
      expect(await send(line), line).toBe(409)
    for (const line of ['PUT r?member=a x', 'PUT s?member=a&ttl=1s', 'PUT s?member=a&member=b'])
      expect(await send(line), line).toBe(400)
    expect(['s', 'm', 'r'].map((key) => Buffer.from(node.getSync(key) ?? []).toString())).toEqual([
      '["a b"]',
      '{"a":1}',
      '[["a",1.5]]',
    ])
  })

  it('refuses to change the type of a merged value, and lists it with its type', async () => {
    await node.set('banned').add('mallory')
    await node.counter('visits').add()
    for (const key of ['banned', 'visits'])
      expect(await codeOf(await ask(`kv/${key}`, { method: 'PUT', body: '["eve"]' }))).toBe('409 ERR_INVALID_ARGUMENT')
    expect(await (await ask('kv/?prefix=b')).json()).toMatchObject({ type: 'set', value: ['mallory'] })
    expect((await ask('kv/visits', { method: 'PUT', body: '0' })).status).toBe(204)
  })

  it('stores and returns raw bytes, whatever the key', async () => {
    const key = 'a/b c?%/ü\n'
    const value = Uint8Array.from({ length: 256 }, (_, at) => at)
    const path = `kv/${encodeURIComponent(key)}`
    expect((await ask(path, { method: 'PUT', body: value })).status).toBe(201)
    expect((await ask(path, { method: 'PUT', body: value })).status).toBe(204)
    expect(node.getSync(key)).toEqual(value)
    const got = await ask(path)
    expect(new Uint8Array(await got.arrayBuffer())).toEqual(value)
    expect((await ask(path, { method: 'HEAD' })).headers.get('content-length')).toBe('256')
    expect((await ask(path, { method: 'DELETE' })).status).toBe(204)
    expect(await codeOf(await ask(path))).toBe('404 ERR_NO_SUCH_KEY')
  })

  it('writes a missing key only if the condition allows that', async () => {
    const put = (name: string): Promise<Response> => ask('kv/k', { method: 'PUT', body: 'v', headers: { [name]: '*' } })
    expect(await codeOf(await put('if-match'))).toBe('412 ERR_VERSION_CHANGED')
    expect((await put('if-none-match')).status).toBe(201)
  })

  it('evaluates preconditions as HTTP defines them', async () => {
    for (const [method, name, condition, status] of [
      ['GET', 'if-none-match', '*', 304],
      ['GET', 'if-none-match', '"other", W/ETAG', 304],
      ['GET', 'if-none-match', '"other"', 200],
      ['GET', 'if-match', '"other"', 412],
      ['GET', 'if-match', 'W/ETAG', 412],
      ['HEAD', 'if-match', '"other", ETAG', 200],
      ['PUT', 'if-match', '"other"', 412],
      ['PUT', 'if-match', '*', 204],
      ['PUT', 'if-match', 'nonsense', 400],
      ['PUT', 'if-none-match', '*', 412],
      ['PUT', 'if-match', '"other" , ETAG', 204],
      ['PUT', 'if-none-match', '"other", ETAG', 412],
      ['PUT', 'if-none-match', '"other"', 204],
      ['PUT', 'if-none-match', 'ETAG without quotes', 400],
      ['DELETE', 'if-none-match', '*', 412],
      ['DELETE', 'if-match', 'ETAG', 204],
      ['GET', 'if-modified-since', new Date().toUTCString(), 200],
    ] as const) {
      const etag = (await ask('kv/k', { method: 'PUT', body: 'v' })).headers.get('etag') ?? ''
      const headers = { [name]: condition.replace('ETAG', condition.includes('without') ? etag.slice(1, -1) : etag) }
      const { status: found } = await ask('kv/k', { method, headers, ...(method === 'PUT' && { body: 'w' }) })
      expect(found, `${method} with ${name}: ${condition}`).toEqual(status)
      expect((await ask('kv/none', { headers })).status, `${method} with ${name}: ${condition}`).toBe(404)
    }
  })

  it('declares a charset only for text values', async () => {
    const typeOf = async (body: Uint8Array): Promise<string | null> => {
      await ask('kv/k', { method: 'PUT', body })
      return (await ask('kv/k')).headers.get('content-type')
    }
    expect(await typeOf(Buffer.from('5 €'))).toBe('application/octet-stream; charset=utf-8')
    expect(await typeOf(Buffer.from('5 €', 'latin1').fill(0xff))).toBe('application/octet-stream')
  })

  it('refuses partial and compressed uploads', async () => {
    const put = async (headers: Record<string, string>): Promise<number> =>
      (await ask('kv/k', { method: 'PUT', body: 'v', headers })).status
    expect(await put({ 'content-range': 'bytes 0-0/9' })).toBe(400)
    expect(await put({ 'content-encoding': 'gzip' })).toBe(415)
    expect((await ask('kv/k')).status).toBe(404)
  })

  it('accepts a ttl with a unit, and refuses unknown parameters', async () => {
    const put = (query: string): Promise<Response> => ask(`kv/k?${query}`, { method: 'PUT', body: 'v' })
    expect((await put('ttl=30m')).status).toBe(201)
    const expires = (await ask('kv/k')).headers.get('hearsay-expires') ?? ''
    expect(Date.parse(expires) - Date.now()).toBeGreaterThan(29 * 60_000)
    for (const query of ['ttl=30', 'tll=30m', 'ack=-1']) expect((await put(query)).status).toBe(400)
    expect(await codeOf(await put('ack=3'))).toBe('504 ERR_NOT_ACKNOWLEDGED')
    expect(await codeOf(await ask('kv/k', { method: 'POST', body: 'v' }))).toBe('405 ERR_USAGE')
    expect(await codeOf(await ask('kv/%ff', { method: 'PUT', body: 'v' }))).toBe('400 ERR_INVALID_KEY')
    const large = new Uint8Array(1024 * 1024 + 1)
    expect(await codeOf(await ask('kv/k', { method: 'PUT', body: large }))).toBe('413 ERR_VALUE_TOO_LARGE')
  })
})

/** Returns the id of the event that a watch gets for a put of this key. */
async function idOfPut(node: HearsayNode<Uint8Array>, path: string, key: string): Promise<string> {
  for await (const { event, data, id } of eventsOf(await askOf(node)(path))) {
    if (event === 'ready') await node.put(key, Buffer.from('1'))
    if (data.includes(`"${key}"`)) return id
  }
  throw new Error('the watch has ended')
}

describe('/kv/', () => {
  it('lists entries as lines that `hearsay import` reads', async () => {
    for (const key of ['a', 'b/1', 'b/2', 'b/3', 'c'])
      await node.put(key, Buffer.from(key === 'b/2' ? '\xff' : '1', 'latin1'))
    const lines = (await (await askOf(node)('kv/?prefix=b/&after=b/1&limit=2')).text()).trim().split('\n')
    expect(lines.map((line) => JSON.parse(line))).toMatchObject([
      { key: 'b/2', base64: '/w==' },
      { key: 'b/3', value: 1 },
    ])
    expect((await askOf(node)('kv/?limit=none')).status).toBe(400)
  })
})

describe('/watch', () => {
  it('resumes on another node after the last event, without a gap', async () => {
    const a = await aNode()
    const b = await aNode({ name: 'b', seeds: [a.url] })
    await a.put('k/0', Buffer.from('0'))
    const id = await idOfPut(a, 'watch?prefix=k/', 'k/1')
    await a.put('k/2', Buffer.from('2'), { ack: 2 })
    const heard: string[] = []
    for await (const { event, data } of eventsOf(
      await askOf(b)('watch?prefix=k/', { headers: { 'last-event-id': id } }),
    )) {
      if (event === 'ready') await b.put('k/3', Buffer.from('3'))
      if (event === 'put') heard.push((JSON.parse(data) as { key: string }).key)
      expect(event).not.toBe('reset')
      if (heard.includes('k/3')) break
    }
    expect(heard.filter((key) => key !== 'k/1')).toEqual(['k/2', 'k/3'])
  })
})

describe('a client that resumes a watch', () => {
  const events = async (response: Response, last: string): Promise<readonly string[]> => {
    const heard: string[] = []
    for await (const { event } of eventsOf(response)) {
      heard.push(event)
      if (event === last) break
    }
    return heard
  }

  it('may pass the last event id in the query, and recovers from an unknown id', async () => {
    await node.put('k', Buffer.from('1'))
    const id = await idOfPut(node, 'watch', 'l')
    for (const name of ['lastEventId', 'Last-Event-ID'])
      expect(await events(await ask(`watch?padding=true&${name}=${encodeURIComponent(id)}`), 'ready')).not.toContain(
        'reset',
      )
    expect(await events(await ask('watch', { headers: { 'last-event-id': '17' } }), 'ready')).toContain('reset')
  })

  it('repeats nothing after the id of ready', async () => {
    await node.put('done/a', Buffer.from('1'))
    const stream = eventsOf(await ask('watch?prefix=done/'))
    await stream.next()
    const { value: ready } = await stream.next()
    const resumed = await ask('watch?prefix=done/', { headers: { 'last-event-id': ready.id } })
    expect(await events(resumed, 'ready')).toEqual(['ready'])
  })

  it('gets no existing entry with changesOnly, whether or not the node knows its id', async () => {
    await node.batch(['k', 'l'].map((key) => ({ type: 'put', key, value: Buffer.from('1') })))
    const { value: first } = await eventsOf(await ask('watch?changesOnly')).next()
    expect(first.event).toBe('ready')
    await node.delete('k')
    const resume = async (id: string) =>
      events(await ask('watch?changesOnly=true', { headers: { 'last-event-id': id } }), 'ready')
    expect(await resume(first.id)).toEqual(['delete', 'ready'])
    expect(await resume('17')).toEqual(['reset', 'ready'])
    expect((await ask('watch?changesOnly=maybe')).status).toBe(400)
  })

  it('can retry if the node is still starting', async () => {
    const [port = 0, dead = 0] = await freePorts(2)
    const options = { listen: `127.0.0.1:${port}`, seeds: [`127.0.0.1:${dead}`], joinTimeoutMs: 600_000 }
    startWaitingNode(options)
    const ask = askOf({ url: `ws://127.0.0.1:${port}` })
    await eventually(() => ask('healthz').catch(() => undefined))
    expect((await ask('kv/k')).status).toBe(503)
    const response = await ask('watch')
    expect(response.status).toBe(200)
    const heard: string[] = []
    const reading = async (): Promise<void> => {
      for await (const { event } of eventsOf(response)) heard.push(event)
    }
    await expect(reading()).rejects.toThrow()
    expect(heard).toEqual(['error'])
  })
})

describe('a streaming response', () => {
  it('ends when its client disconnects, and is not started for HEAD', async () => {
    const untilWatches = (count: number): Promise<boolean> =>
      eventually(async () => (await (await ask('metrics')).text()).includes(`\nhearsay_watches{node="a"} ${count}\n`))
    const stop = new AbortController()
    await ask('watch', { method: 'HEAD' })
    await ask('watch', { signal: stop.signal })
    await untilWatches(1)
    stop.abort()
    await untilWatches(0)
  })
})

describe('access', () => {
  it('is refused to pages of other sites, even with DNS rebinding', async () => {
    const origin = 'http://evil.example'
    expect(await codeOf(await ask('kv/k', { headers: { origin } }))).toBe('403 ERR_NOT_ALLOWED')
    expect(await codeOf(await ask('kv/k', { method: 'PUT', body: 'v', headers: { origin } }))).toBe(
      '403 ERR_NOT_ALLOWED',
    )
  })

  it('without a secret depends on the name by which a client reaches the node', async () => {
    const { url } = await aNode({ pages: ['https://kv.example.com'] })
    for (const [what, target, rest, status] of [
      ['the data by a name that a stranger may own', '/kv/k', 'HTTP/1.1\r\nHost: evil.example', 403],
      ['the data by a whole URL with such a name', 'http://evil.example/kv/k', 'HTTP/1.1\r\nHost: 127.0.0.1', 403],
      ['the state of the cluster by such a name', '/nodes', 'HTTP/1.1\r\nHost: evil.example', 403],
      ['the data by a name in the option pages', '/kv/k', 'HTTP/1.1\r\nHost: kv.example.com', 404],
      ['the data without a name, which no browser does', '/kv/k', 'HTTP/1.0', 404],
      ['metrics by any name', '/metrics', 'HTTP/1.1\r\nHost: n1.example.com:7070', 200],
      ['metrics for a page of a stranger', '/metrics', 'HTTP/1.1\r\nHost: n1\r\nOrigin: http://evil.example', 403],
      ['health by any name', '/readyz', 'HTTP/1.1\r\nHost: n1.example.com:7070', 200],
    ] as const) {
      const answer = await exchange(Number(new URL(url).port), `GET ${target} ${rest}\r\nConnection: close\r\n\r\n`)
      expect(answer, what).toContain(`HTTP/1.1 ${status} `)
    }
  })

  it('follows the rights of a token', async () => {
    const node = await aNode({ secret: SECRET })
    const ask = askOf(node)
    const token = await node.token({ name: 'shop', read: ['config/'], write: ['carts/'] })
    const headers = { authorization: `Bearer ${token}` }
    expect(await codeOf(await ask('kv/carts/1'))).toBe('401 ERR_NOT_ALLOWED')
    expect(await codeOf(await ask('kv/carts/1', { headers: { authorization: 'Bearer wrong' } }))).toBe(
      '401 ERR_NOT_ALLOWED',
    )
    expect((await ask('kv/carts/1', { method: 'PUT', body: 'v', headers })).status).toBe(201)
    expect((await ask('kv/config/1', { headers })).status).toBe(404)
    for (const [path, method] of [
      ['kv/config/1', 'PUT'],
      ['kv/other', 'GET'],
      ['kv/?prefix=con', 'GET'],
      ['watch', 'GET'],
      ['nodes', 'GET'],
    ] as const)
      expect(await codeOf(await ask(path, { method, headers, ...(method === 'PUT' && { body: 'v' }) }))).toBe(
        '403 ERR_NOT_ALLOWED',
      )
  })
})

describe('a path', () => {
  const ROUTES = [
    ['GET', 'kv', 404, null],
    ['PUT', 'metric', 404, null],
    ['GET', 'peer', 426, null],
    ['POST', '', 405, 'GET, HEAD, OPTIONS'],
    ['OPTIONS', '', 204, 'GET, HEAD, OPTIONS'],
    ['POST', 'kv/k', 405, 'GET, HEAD, PUT, DELETE, OPTIONS'],
    ['OPTIONS', 'kv/k', 204, 'GET, HEAD, PUT, DELETE, OPTIONS'],
    ['DELETE', 'kv/', 405, 'GET, HEAD, OPTIONS'],
    ['POST', 'watch', 405, 'GET, HEAD, OPTIONS'],
    ['POST', 'healthz', 405, 'GET, HEAD, OPTIONS'],
  ] as const
  it('accepts only its own methods, and lists them', async () => {
    const answers = ROUTES.map(async ([method, path]) => {
      const { status, headers } = await ask(path, { method })
      return [method, path, status, headers.get('allow')]
    })
    expect(await Promise.all(answers)).toEqual(ROUTES)
  })
})

describe('/nodes', () => {
  it('reports how each node sees the others, and its value for a key', async () => {
    const a = await aNode()
    const b = await aNode({ name: 'b', seeds: [a.url] })
    await b.put('k', Buffer.from('1'), { ack: 2 })
    const answer = (await (await askOf(a)('nodes?key=k')).json()) as {
      nodes: { name: string; members: { name: string }[]; entry: { value: number } }[]
      findings: { verdict: string }[]
    }
    expect(answer.nodes.map(({ name, members, entry }) => [name, members.length, entry.value])).toEqual([
      ['a', 2, 1],
      ['b', 2, 1],
    ])
    expect(answer.findings.length).toBeGreaterThan(0)
  })
})

describe('/', () => {
  it('serves browsers a self-contained page, and other clients the usual response', async () => {
    expect((await ask('')).status).toBe(426)
    const page = await ask('', { headers: { accept: 'text/html,*/*' } })
    expect(page.headers.get('content-security-policy')).toMatch(/^default-src 'none'; script-src 'sha256-/)
    const html = await page.text()
    expect(html).toContain('<div id="page">')
    expect(html).not.toMatch(/(?:src|href)="(?!data:)/)
  })

  it('may be framed only by the sites in the option pages', async () => {
    const framesOf = async (...pages: string[]): Promise<string | undefined> => {
      const { headers } = await askOf(await aNode({ pages }))('', { headers: { accept: 'text/html' } })
      return /frame-ancestors ([^;]*)/.exec(headers.get('content-security-policy') ?? '')?.[1]
    }
    expect(await framesOf()).toBe("'none'")
    expect(await framesOf('https://Intra.example.com/', 'http://10.0.0.5:81')).toBe(
      'https://intra.example.com http://10.0.0.5:81',
    )
    expect(await framesOf('*')).toBe('*')
    expect(await framesOf('http://a;script-src')).toBe("'none'")
  })

  it('serves the dashboard under a path that a proxy forwards', async () => {
    const headers = { accept: 'text/html' }
    for (const path of ['tools/hearsay/', '/']) expect((await ask(path, { headers })).status, path).toBe(200)
    for (const path of ['tools/hearsay/nodes', '/nodes']) expect(await (await ask(path)).json()).toHaveProperty('nodes')
    // A key is no page.
    expect((await ask('kv/tools/', { headers })).status).toBe(404)
    expect((await ask('tools', { headers })).status).not.toBe(200)
  })
})

describe('/history', () => {
  it('returns the events and samples of the nodes to clients with the status right', async () => {
    const { nodes, events } = (await (await ask('history?withinMs=60000')).json()) as {
      nodes: object[]
      events: object[]
    }
    expect(nodes).toEqual([{ name: 'a', samples: expect.any(Array) }])
    expect(events).toContainEqual(expect.objectContaining({ nodes: ['a'], text: 'The node is ready' }))
    expect(await codeOf(await ask('history?withinMs=soon'))).toBe('400 ERR_INVALID_ARGUMENT')
    expect(await codeOf(await ask('history?since=1'))).toBe('400 ERR_USAGE')
    expect((await askOf(await aNode({ secret: SECRET }))('history')).status).toBe(401)
  })
})

describe('/conflicts', () => {
  it('returns the lost updates of all nodes to clients that may read the keys', async () => {
    expect(await (await ask('conflicts')).json()).toEqual([])
    expect(await codeOf(await ask('conflicts?limit=0'))).toBe('400 ERR_INVALID_ARGUMENT')
    expect((await askOf(await aNode({ secret: SECRET }))('conflicts')).status).toBe(401)
  })
})
