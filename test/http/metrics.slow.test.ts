/** Prometheus evaluates the shipped alerts as intended. */

import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { newFolder } from '../platform/folders.ts'
import { ROOT } from '../support/doc-page.ts'

const hasPromtool = spawnSync('promtool', ['--version']).status === 0
if (!hasPromtool) process.stderr.write('No promtool here: the alerts are not tried.\n')

it.skipIf(!hasPromtool)('the alerts name the node, also where Prometheus has a label `node` of its own', () => {
  const folder = newFolder()
  const alerts = [
    'HearsayHeap',
    'HearsayStale',
    'HearsaySlowWrites',
    'HearsayMemoryHigh',
    'HearsayMemoryFull',
    'HearsayBacklogHigh',
    'HearsayQuorumAtRisk',
  ]
  const renamed = { node: 'machine-7', exported_node: 'n1' }
  const tests = [{ node: 'n1' }, renamed].map((labels) => ({
    interval: '1m',
    input_series: [
      ['hearsay_keys', '5x20'],
      ['hearsay_heap_used_ratio', '0.9x20'],
      ['hearsay_memory_used_bytes', '100x20'],
      ['hearsay_memory_limit_bytes', '100x20'],
      ['hearsay_evicted_keys_total', '0x20'],
      ['hearsay_memory_state', '0x20', 'state="ok"'],
      ['hearsay_memory_refused_writes_total', '0+5x20'],
      ['hearsay_backlog_bytes', '9x20'],
      ['hearsay_backlog_budget_bytes', '10x20'],
      ['hearsay_stable_time_lag_seconds', '60x20'],
      ['hearsay_members_out_of_sync', '0x20'],
      ['hearsay_voters', '3x20'],
      ['hearsay_voter_quorum', '1x20'],
      ['hearsay_voter_failures_tolerated', '0x20'],
      ['hearsay_write_duration_seconds_bucket', '0x20', 'le="10"'],
      ['hearsay_write_duration_seconds_bucket', '0+9x20', 'le="+Inf"'],
    ].map(([name, values, more]) => ({
      series: `${name}{${[...Object.entries(labels).map(([label, value]) => `${label}="${value}"`), more ?? ''].join(',')}}`,
      values,
    })),
    promql_expr_test: alerts.map((alertname) => ({
      expr: `count by (node) (ALERTS{alertname="${alertname}",alertstate="firing"})`,
      eval_time: '15m',
      exp_samples: [{ labels: '{node="n1"}', value: 1 }],
    })),
  }))
  const rule_files = [join(ROOT, 'docs/monitoring/alerts.yml')]
  // JSON is YAML.
  writeFileSync(join(folder, 'tests.yml'), JSON.stringify({ rule_files, tests }))
  const { stdout, stderr } = spawnSync('promtool', ['test', 'rules', 'tests.yml'], { cwd: folder, encoding: 'utf8' })
  expect(stdout + stderr).toContain('SUCCESS')
})
