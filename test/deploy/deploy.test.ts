/** The commands, variables and probes in `scripts/deploy` form a cluster of real nodes, and keep it serving during an update. */

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { ROOT } from '../support/doc-page.ts'
import { startNode } from '../support/nodes.ts'
import { tcpServer } from '../transport/sockets.ts'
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

  it('pass the health check of the image, and serve the command, without the proxy of the environment', async () => {
    const { url } = await startNode()
    const proxy = await tcpServer((socket) => socket.destroy())
    const proxyUrl = `http://127.0.0.1:${proxy.port}`
    const env = {
      HEARSAY_LISTEN: new URL(url).host,
      NODE_USE_ENV_PROXY: '1',
      HTTP_PROXY: proxyUrl,
      HTTPS_PROXY: proxyUrl,
    }
    const exitCodeOf = async (args: readonly string[]): Promise<number> =>
      (await once(spawn(process.execPath, args, { env, stdio: 'ignore' }), 'exit'))[0]
    expect(await exitCodeOf(readImage(7_070).healthCheck.slice(1))).toBe(0)
    expect(await exitCodeOf([join(ROOT, 'dist/src/program/main.js'), 'put', 'a', '1', '--url', url])).toBe(0)
  })
})
