/** Real nodes serve their metrics to Prometheus, and add them to the registry of their own program. */

import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { Registry } from 'prom-client'
import { describe, expect, it, onTestFinished } from 'vitest'
import { NODE_METRICS } from '../../src/metrics/metric-table.ts'
import { type MeteredNode, registerNode } from '../../src/metrics/metrics-registry.ts'
import type { createNode, HearsayNode } from '../../src/node/create-node.ts'
import { newFolder } from '../platform/folders.ts'
import { DocPage, ROOT } from '../support/doc-page.ts'
import { fill, SMALL } from '../support/full-store.ts'
import { startCluster, startNode } from '../support/nodes.ts'

const SECRET = 'S'.repeat(40)
const PROMETHEUS = 'text/plain; version=0.0.4; charset=utf-8'
const OPEN_METRICS = 'application/openmetrics-text; version=1.0.0; charset=utf-8'

function scrape({ url }: HearsayNode, headers: Record<string, string> = {}): Promise<Response> {
  return fetch(`${url.replace('ws:', 'http:')}/metrics`, { headers })
}

/** Series → value. */
function samples(text: string): ReadonlyMap<string, number> {
  const lines = text.split('\n').filter((line) => line !== '' && !line.startsWith('#'))
  return new Map(lines.map((line) => [line.slice(0, line.lastIndexOf(' ')), Number(line.split(' ').at(-1))]))
}

describe('GET /metrics', () => {
  it('counts every write and read, and each write in one bucket', async () => {
    const dataDir = newFolder()
    const node = await startNode({ name: 'a', dataDir })
    for (let i = 0; i < 20; i++) await node.put(`k${i}`, i)
    await Promise.all([
      node.delete('k0'),
      node.batch([
        { type: 'put', key: 'x', value: 1 },
        { type: 'put', key: 'y', value: 2 },
      ]),
    ])
    await expect(node.put('k1', 1, { ifVersion: null })).rejects.toThrow()
    for (let i = 0; i < 7; i++) await node.get('k1')
    const watch = node.watch()
    await watch.next()
    const response = await scrape(node)
    expect(response.status).toBe(200)
    expect(response.headers.get('content-type')).toEqual(PROMETHEUS)
    const values = samples(await response.text())
    expect(Object.fromEntries(values)).toMatchObject({
      'hearsay_keys{node="a"}': 21,
      'hearsay_reads_total{node="a"}': 7,
      'hearsay_written_keys_total{node="a"}': 23,
      'hearsay_write_duration_seconds_count{node="a"}': 22,
      'hearsay_write_duration_seconds_bucket{node="a",le="+Inf"}': 22,
      'hearsay_watches{node="a"}': 1,
      'hearsay_disk_state{node="a",state="ok"}': 1,
      'hearsay_disk_state{node="a",state="full"}': 0,
      'hearsay_members{node="a",status="alive"}': 1,
      'hearsay_events_total{node="a",event="versionsChanged"}': 1,
    })
    expect(values.get('hearsay_write_duration_seconds_sum{node="a"}')).toBeGreaterThan(0)
    expect(values.get('hearsay_log_sync_duration_seconds_count{node="a"}')).toBeGreaterThan(20)
    expect(values.get('hearsay_log_size_bytes{node="a"}')).toBeGreaterThan(500)
    await watch.return()
  })

  it('shows the memory against its limit, and the refusals', async () => {
    const node = await startNode(SMALL)
    await fill(node)
    const text = await (await scrape(node)).text()
    expect(text).toContain(`hearsay_memory_used_bytes{node="a"} ${node.status().memory?.usedBytes}\n`)
    expect(text).toContain(`hearsay_memory_limit_bytes{node="a"} ${SMALL.memoryBytesMax}\n`)
    expect(text).toContain('hearsay_memory_state{node="a",state="full"} 1\n')
    expect(text).toContain('hearsay_memory_refused_writes_total{node="a"} 1\n')
  })

  it('shows whether a quorum exists, and how many more failures it tolerates', async () => {
    const [a, b, c] = await startCluster('abc')
    const names = [
      'hearsay_voters',
      'hearsay_voters_available',
      'hearsay_voter_quorum',
      'hearsay_voter_failures_tolerated',
    ]
    const values = async (): Promise<readonly unknown[]> => {
      const all = samples(await (await scrape(a)).text())
      return names.map((name) => all.get(`${name}{node="a"}`))
    }
    expect(await values()).toEqual([0, undefined, undefined, undefined])
    await a.setVoters(['a', 'b', 'c'])
    await expect.poll(values).toEqual([3, 3, 1, 1])
    await b?.close()
    await expect.poll(values).toEqual([3, 2, 1, 0])
    await c?.close()
    await expect.poll(values).toEqual([3, 1, 0, 0])
  })

  it('serves the same series as OpenMetrics', async () => {
    const node = await startNode({ name: 'a' })
    const plain = samples(await (await scrape(node)).text())
    const response = await scrape(node, { accept: `application/openmetrics-text;version=1.0.0,text/plain;q=0.5` })
    const text = await response.text()
    expect(response.headers.get('content-type')).toEqual(OPEN_METRICS)
    expect(text.slice(-7)).toBe('\n# EOF\n')
    expect(text).toContain('# TYPE hearsay_reads counter\nhearsay_reads_total{node="a"} 0\n')
    expect([...samples(text).keys()]).toEqual([...plain.keys()])
  })

  it('needs the right to see the status', async () => {
    const node = await startNode({ secret: SECRET })
    const statusOf = async (token?: string): Promise<number> => {
      const { status } = await scrape(node, token === undefined ? {} : { authorization: `Bearer ${token}` })
      return status
    }
    const [monitor, shop] = [
      await node.token({ name: 'm', status: true }),
      await node.token({ name: 's', read: ['shop/'] }),
    ]
    expect(await statusOf()).toBe(401)
    expect(await statusOf(shop)).toBe(403)
    expect(await statusOf(monitor)).toBe(200)
  })

  it('serves the metrics of docs/metrics.md', async () => {
    const text = await (await scrape(await startNode())).text()
    const served = [...text.matchAll(/^# HELP (\S+) (.*)\n# TYPE \S+ (.*)$/gm)]
    const rows = new DocPage('docs/metrics.md').table('| metric |')
    expect(rows.map(([name, type, , meaning]) => [name, type, meaning])).toEqual(
      served.map(([, name, help, type]) => [`\`${name}\``, type, help]),
    )
    const labels = new Map(rows.map(([name, , shown]) => [name, shown]))
    for (const [, name, shown] of text.matchAll(/^(hearsay_\w+?)(?:_bucket|_sum|_count)?\{node="[^"]*",?(.*)\} /gm)) {
      const own = [...(shown ?? '').matchAll(/(\w+)="/g)].map(([, label]) => label).filter((label) => label !== 'le')
      expect(name).toEqual(name)
      expect(labels.get(`\`${name}\``)).toEqual(own.map((label) => `\`${label}\``).join(', '))
    }
  })
})

describe('the example monitoring files', () => {
  const read = (file: string): string => readFileSync(join(ROOT, 'docs/monitoring', file), 'utf8')

  it.each(['alerts.yml', 'grafana.json'])('%s asks only for metrics that exist', (file) => {
    const known = new Set<string>(NODE_METRICS.map(({ name }) => name))
    const asked = [...read(file).matchAll(/\b(hearsay_\w+?)(?:_bucket)?\b/g)].map(([, name = '']) => name)
    expect(asked.length).toBeGreaterThan(5)
    expect(asked.filter((name) => !known.has(name))).toEqual([])
  })

  it('have the alerts that the page explains', () => {
    const alerts = [...read('alerts.yml').matchAll(/- alert: (\w+)/g)].map(([, name]) => `\`${name}\``)
    const rows = new DocPage('docs/monitoring.md').table('| alert |')
    expect(rows.map(([link = '']) => /`\w+`/.exec(link)?.[0])).toEqual(alerts)
  })
})

describe('a registry of prom-client', () => {
  it('contains the metrics of two nodes until they close', async () => {
    const registry = new Registry()
    const [a, b] = [
      await startNode({ name: 'a', metrics: registry }),
      await startNode({ name: 'b', metrics: registry }),
    ]
    await b.put('k', 1)
    const keys = async (): Promise<readonly unknown[]> =>
      [...samples(await registry.metrics())].filter(([series]) => series.startsWith('hearsay_keys'))
    expect(await keys()).toEqual([
      ['hearsay_keys{node="a"}', 0],
      ['hearsay_keys{node="b"}', 1],
    ])
    await expect(startNode({ name: 'a', metrics: registry })).rejects.toMatchObject({ code: 'ERR_INVALID_ARGUMENT' })
    await a.close()
    expect(await keys()).toEqual([['hearsay_keys{node="b"}', 1]])
    await b.close()
    expect(registry.getMetricsAsArray()).toEqual([])
  })

  it('serves the nodes of two copies of hearsay, even after the first copy has closed its node', async () => {
    const copy: { createNode: typeof createNode } = createRequire(import.meta.url)(
      '../../dist/src/commonjs/hearsay.cjs',
    )
    const metrics = new Registry()
    const first = await startNode({ name: 'a', metrics })
    const options = { listen: '127.0.0.1:0', logLevel: 'silent', metrics } as const
    await expect(copy.createNode({ ...options, name: 'a' })).rejects.toMatchObject({ code: 'ERR_INVALID_ARGUMENT' })
    const second = await copy.createNode({ ...options, name: 'b' })
    onTestFinished(() => second.close())
    const names = async (): Promise<unknown> => (await metrics.metrics()).match(/(?<=^hearsay_keys\{node=")\w+/gm)
    expect(await names()).toEqual(['a', 'b'])
    await first.close()
    expect(await names()).toEqual(['b'])
    await second.close()
    expect(metrics.getMetricsAsArray()).toEqual([])
  })

  it('omits the store metrics while the node reads its log', async () => {
    const known = await startNode({ name: 'a' })
    const registry = new Registry()
    const activity: MeteredNode['activity'] = () => ({
      ...{ reads: 0, keysWritten: 0, watches: 0, leasesHeld: 0, entryBytes: 0, logBytes: undefined, roundTripsMs: {} },
      ...{ writes: NONE, logSyncs: NONE, eventLoopDelays: NONE },
    })
    const status: MeteredNode['status'] = () => ({
      ...known.status(),
      state: 'recovering',
      recovery: { bytes: 1, bytesAll: 2 },
    })
    registerNode(registry, { name: 'a', status, activity })
    const text = await registry.metrics()
    expect(text).toContain('hearsay_node_state{node="a",state="recovering"} 1')
    for (const name of ['keys', 'tombstones', 'store_bytes', 'members', 'clock_state', 'lost_updates_total'])
      expect(text).not.toContain(`\nhearsay_${name}{`)
  })

  it('only counters have the suffix _total, and all of them do', () => {
    const wrong = NODE_METRICS.filter(({ name, type }) => (type === 'counter') !== name.endsWith('_total'))
    expect(wrong).toEqual([])
  })
})

const NONE = { buckets: [], count: 0, sum: 0 }
