/**
 * Gives the metrics of nodes to Prometheus: as text, or through registries of prom-client. Nodes in one registry share its
 * metrics, and the label `node` tells them apart. The registry asks at each scrape, so a node does no work in between.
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

/** A node as its metrics see it. */
export interface MeteredNode {
  readonly name: string
  status(): NodeReading['status']
  activity(): NodeReading['activity']
}

interface RegisteredValue extends Sample {
  /** For the parts of a histogram. */
  readonly metricName?: string
}

/** For each metric of a node, by its name, a function that returns the present values. */
type ValuesByMetric = ReadonlyMap<string, () => readonly RegisteredValue[]>

/**
 * A registry holds its nodes by name under this key, where every copy of hearsay in the process finds them. Copies may
 * differ in their version, so each computes the values of its own nodes.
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

/** A scrape asks for all metrics in one go, so they share one reading of the node. */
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

/** Has the members that a registry uses of its metrics. The classes of prom-client can take no finished histogram. */
function registered(metric: NodeMetric, nodes: ReadonlyMap<string, ValuesByMetric>): object {
  const own = {
    // A registry in the format OpenMetrics removes `_total` here, and adds it again behind each name.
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
 * The metrics of one node as text. `accept`: the header of the request, which may ask for the format OpenMetrics. This needs
 * no prom-client, which takes long to load: a first scrape would miss its deadline on a busy machine.
 */
export function exposeMetrics(node: MeteredNode, accept = ''): { readonly contentType: string; readonly text: string } {
  const isOpenMetrics = accept.includes('application/openmetrics-text')
  const reading = { status: node.status(), activity: node.activity() }
  const families = NODE_METRICS.map((metric) => {
    const { name, help, type } = metric
    // Only the samples of a counter end with `_total` there.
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
