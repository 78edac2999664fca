/** The manual's lines for OpenTelemetry work with the real SDK. It registers itself globally, so it gets its own process. */

import { expect, it } from 'vitest'
import { Subprocess } from '../../scripts/support/subprocess.ts'
import { importOf } from '../runtimes/programs.ts'
import { DocPage, ROOT } from '../support/doc-page.ts'

const REQUESTS = 50

const APPLICATION = `
import { InMemorySpanExporter, NodeTracerProvider, SimpleSpanProcessor } from '@opentelemetry/sdk-trace-node'
const { createNode } = ${importOf('hearsay')}
const { connect } = ${importOf('client')}

const exporter = new InMemorySpanExporter()
new NodeTracerProvider({ spanProcessors: [new SimpleSpanProcessor(exporter)] }).register()
const node = await createNode({ name: 'a', listen: '127.0.0.1:0', logLevel: 'silent' })
const kv = connect(node.url)
const serve = (_, at) => trace.getTracer('application').startActiveSpan('request', async (span) => {
  const key = 'user/' + at
  await kv.put(key, at)
  await node.get(key)
  await kv.scan(key).toArray()
  await kv.put(key, at, { ifVersion: null }).catch(() => {})
  span.end()
  return span.spanContext().spanId
})
const requests = await Promise.all(Array.from({ length: ${REQUESTS} }, serve))
await kv.close()
await node.close()
const childrenOf = (id) => exporter.getFinishedSpans()
  .filter((span) => span.parentSpanContext?.spanId === id)
  .map(({ name, attributes, status }) => ({ name, attributes, error: status.message }))
console.log(JSON.stringify(requests.map(childrenOf)))
`

it('gives concurrent requests that share a connection their own child spans', async () => {
  const lines = new DocPage('docs/monitoring.md').blocks('js').find((block) => block.includes('hearsay:call'))
  const program = new Subprocess(process.execPath, ['--input-type=module', '--eval', lines + APPLICATION], {
    cwd: ROOT,
  })
  await program.ended
  expect(program.stderr.text).toBe('')
  const expected = Array.from({ length: REQUESTS }, (_, at) => {
    const attributes = { 'hearsay.key': `user/${at}`, 'hearsay.node': 'a' }
    return [
      { name: 'hearsay put', attributes },
      { name: 'hearsay get', attributes },
      { name: 'hearsay scan', attributes },
      { name: 'hearsay put', attributes, error: 'ERR_VERSION_CHANGED' },
    ]
  })
  expect(JSON.parse(program.stdout.text)).toEqual(expected)
})
