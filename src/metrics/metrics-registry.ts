/**
 * Exposes the metrics of nodes to Prometheus, as text or through a prom-client registry. Nodes in one registry share
 * its metrics, and are distinguished by the label `node`. Values are computed at each scrape, so a node does no work in
 * between.
 */

import { invalidArgument } from '../core/errors.ts'
import type { DurationCounts } from '../host/reports/duration-histogram.ts'
import { NODE_METRICS, type NodeMetric, type NodeReading, type Sample } from './metric-table.ts'

/** A `Registry` of the package prom-client. */
export interface MetricsRegistry {
  /** Adds a metric. */
  registerMetric(metric: object): void
  /** Removes the metric with this name. */
  removeSingleMetric(name: string): void
}

/** The part of a node from which metrics are read. */
export interface MeteredNode {
  readonly name: string
  status(): NodeReading['status']
  activity(): NodeReading['activity']
}

interface RegisteredValue extends Sample {
  /** For the parts of a histogram. */
  readonly metricName?: string
}

/** Maps the name of each metric to a function that returns one node's current values. */
type ValuesByMetric = ReadonlyMap<string, () => readonly RegisteredValue[]>

/**
 * The property of a registry in which its nodes are stored by name, so that every copy of hearsay in the process finds
 * them. The copies may have different versions, so each computes the values of its own nodes.
 */
const NODES = Symbol.for('hearsay.metrics.nodes')

/** Returns a function that removes the node. Throws `ERR_INVALID_ARGUMENT` if the registry has a node of this name. */
export function registerNode(registry: MetricsRegistry, node: MeteredNode): () => void {
  const shared: MetricsRegistry & { [NODES]?: Map<string, ValuesByMetric> } = registry
  shared[NODES] ??= new Map()
  const nodes = shared[NODES]
  if (nodes.has(node.name)) throw invalidArgument(`the registry of metrics has a node ${node.name} already`)
  const unused = (): NodeMetric[] =>
    NODE_METRICS.filter(({ name }) => ![...nodes.values()].some((all) => all.has(name)))
  for (const metric of unused()) registry.registerMetric(registered(metric, nodes))
  const read = readerOf(node)
  const own = new Map(NODE_METRICS.map((metric) => [metric.name, () => valuesOf(metric, node.name, read())]))
  nodes.set(node.name, own)
  return () => {
    if (nodes.get(node.name) !== own) return
    nodes.delete(node.name)
    for (const { name } of unused()) registry.removeSingleMetric(name)
  }
}

/** A scrape requests all metrics synchronously, so they share one reading, which is cached until the next microtask. */
function readerOf(node: MeteredNode): () => NodeReading {
  let reading: NodeReading | undefined
  return () => {
    if (reading === undefined)
      queueMicrotask(() => {
        reading = undefined
      })
    reading ??= { status: node.status(), activity: node.activity() }
    return reading
  }
}

/**
 * Implements the interface that a registry expects of a metric. The classes of prom-client cannot accept a precomputed
 * histogram.
 */
function registered(metric: NodeMetric, nodes: ReadonlyMap<string, ValuesByMetric>): object {
  const own = {
    // An OpenMetrics registry strips `_total` from this property, and appends it again to each sample.
    name: metric.name,
    help: metric.help,
    type: metric.type,
    // For `AggregatorRegistry`: the label `node` keeps the values of several processes apart.
    aggregator: 'first',
    async get() {
      const { name, help, type, aggregator } = this
      const values = [...nodes.values()].flatMap((all) => all.get(metric.name)?.() ?? [])
      return { name, help, type, aggregator, values }
    },
    // The counts belong to the node, which never resets them.
    reset() {},
  }
  return own
}

function valuesOf(metric: NodeMetric, node: string, reading: NodeReading): readonly RegisteredValue[] {
  const values =
    metric.type === 'histogram' ? histogramValues(metric.name, metric.counts(reading)) : metric.samples(reading)
  return values.map((value) => ({ ...value, labels: { node, ...value.labels } }))
}

function histogramValues(name: string, { buckets, count, sum }: DurationCounts): readonly RegisteredValue[] {
  return [
    ...buckets.map(({ upTo, count }) => ({
      metricName: `${name}_bucket`,
      labels: { le: Number.isFinite(upTo) ? String(upTo) : '+Inf' },
      value: count,
    })),
    { metricName: `${name}_sum`, value: sum },
    { metricName: `${name}_count`, value: count },
  ]
}

const PROMETHEUS = 'text/plain; version=0.0.4; charset=utf-8'
const OPEN_METRICS = 'application/openmetrics-text; version=1.0.0; charset=utf-8'

/**
 * Formats the metrics of one node as text. `accept` is the request header, which may select OpenMetrics. This avoids
 * prom-client, which loads so slowly that the first scrape could time out on a busy machine.
 */
export function exposeMetrics(node: MeteredNode, accept = ''): { readonly contentType: string; readonly text: string } {
  const isOpenMetrics = accept.includes('application/openmetrics-text')
  const reading = { status: node.status(), activity: node.activity() }
  const families = NODE_METRICS.map((metric) => {
    const { name, help, type } = metric
    // In OpenMetrics, `_total` is appended to the samples of a counter, but not to its family name.
    const family = isOpenMetrics ? name.replace(/_total$/, '') : name
    const lines = valuesOf(metric, node.name, reading).map(
      ({ metricName = name, labels = {}, value }) => `${metricName}{${labelText(labels)}} ${value}\n`,
    )
    return `# HELP ${family} ${help}\n# TYPE ${family} ${type}\n${lines.join('')}`
  })
  return isOpenMetrics
    ? { contentType: OPEN_METRICS, text: `${families.join('')}# EOF\n` }
    : { contentType: PROMETHEUS, text: families.join('') }
}

/** The format escapes quotes, backslashes and newlines, as JSON does. */
function labelText(labels: Readonly<Record<string, string>>): string {
  return Object.entries(labels)
    .map(([name, value]) => `${name}=${JSON.stringify(value)}`)
    .join(',')
}
