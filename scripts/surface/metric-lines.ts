/** Describes the metrics: names and types from their table, and labels from the samples of a running node. */

import type { HearsayNode } from '../../src/index.ts'
import { NODE_METRICS } from '../../src/metrics/metric-table.ts'
import { until } from '../support/until.ts'

/** The values of these labels come from the deployment. All other labels have a fixed set of values. */
const FREE_LABELS: ReadonlySet<string> = new Set(['node', 'peer', 'cluster', 'version'])
/** These metrics have samples only after the node has probed a peer. */
const OF_PEERS = ['hearsay_round_trip_seconds', 'hearsay_clock_offset_seconds']
const PROBE_WAIT_MS = 60_000

/** `node` needs a peer. */
export async function metricLines(node: HearsayNode): Promise<readonly string[]> {
  const url = new URL('/metrics', node.url.replace('ws:', 'http:'))
  let text = ''
  await until('the node has probed its peer', PROBE_WAIT_MS, async () => {
    const response = await fetch(url)
    text = await response.text()
    return OF_PEERS.every((name) => text.includes(`\n${name}{`))
  })
  const labels = [...text.matchAll(/^(\w+)\{(.*)\}/gm)].flatMap(([, series, labelText = '']) =>
    labelsIn(labelText).map((label) => `${series} label ${label}`),
  )
  return [...NODE_METRICS.map(({ name, type }) => `${name} ${type}`), ...labels]
}

/** Every sample has the label `node`. It is left out, since some metrics have a sample only at times. */
function labelsIn(text: string): readonly string[] {
  const labels = [...text.matchAll(/(\w+)="([^"]*)"/g)].filter(([, name]) => name !== 'node')
  return labels.map(([, name = '', value]) => (FREE_LABELS.has(name) ? name : `${name}=${value}`))
}
