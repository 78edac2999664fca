/** The commands, variables and probes in `scripts/deploy` form a cluster of real nodes, and keep it serving during an update. */

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { describe, expect, it } from 'vitest'
import { startNode } from '../support/nodes.ts'
import { kubernetesObjects, readImage } from './deploy-files.ts'
import { SPECS } from './deploy-setup.ts'

it('the pods run as the user of the image, which is not root, and its group owns the volumes', () => {
  const { spec } = kubernetesObjects(7_070).find(({ kind }) => kind === 'StatefulSet')
  const { runAsUser, runAsGroup, fsGroup } = spec.template.spec.securityContext
  expect(readImage(7_070).user).toBe(`${runAsUser}:${runAsGroup}`)
  expect(runAsUser).toBeGreaterThan(0)
  expect(fsGroup).toBe(runAsGroup)
})

it('every Kubernetes object selects the pods of the StatefulSet', () => {
  const objects = kubernetesObjects(7_070)
  const { labels } = objects.find(({ kind }) => kind === 'StatefulSet').spec.template.metadata
  const selectors = objects.map(({ spec }) => spec.selector.matchLabels ?? spec.selector)
  expect(selectors).toEqual([labels, labels, labels, labels])
})

it('an update under Kubernetes pauses for five seconds after each pod', () => {
  for (const { minReadyMs } of SPECS.Kubernetes(7_070)) expect(minReadyMs).toBeGreaterThanOrEqual(5_000)
})

describe('real nodes', () => {
  it.each(['"ADDRESS"', " 'ADDRESS'\r"])('pass the health check of the image with HEARSAY_LISTEN=%j', async (form) => {
    const { url } = await startNode()
    const env = { HEARSAY_LISTEN: form.replace('ADDRESS', new URL(url).host) }
    const check = spawn(process.execPath, readImage(7_070).healthCheck.slice(1), { env, stdio: 'ignore' })
    const [code] = await once(check, 'exit')
    expect(code).toBe(0)
  })
})
