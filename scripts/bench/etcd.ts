/** Runs etcd processes as a peer. */

import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { freePorts } from '../support/free-ports.ts'
import type { Scope } from '../support/scope.ts'
import { Subprocess } from '../support/subprocess.ts'
import { until } from '../support/until.ts'

const PROGRAM = 'etcd'
const READY_WAIT_MS = 20_000

/** The version of the installed etcd; `undefined` if there is none. */
export function etcdVersion(): string | undefined {
  const { stdout } = spawnSync(PROGRAM, ['--version'], { encoding: 'utf8' })
  return /etcd Version: (\S+)/.exec(stdout ?? '')?.[1]
}

/** Resolves with `http://host:port` of each member when all of them answer. */
export async function startEtcd(scope: Scope, folder: string, size: number): Promise<readonly string[]> {
  const urls = (await freePorts(2 * size)).map((port) => `http://127.0.0.1:${port}`)
  const [clients, peers] = [urls.slice(0, size), urls.slice(size)]
  const all = peers.map((url, at) => `m${at}=${url}`).join(',')
  for (const [at, client] of clients.entries()) {
    const peer = peers[at] ?? ''
    const own = ['--name', `m${at}`, '--data-dir', join(folder, `etcd-${at}`), '--log-level', 'error']
    const places = ['--listen-client-urls', client, '--advertise-client-urls', client]
    const others = ['--listen-peer-urls', peer, '--initial-advertise-peer-urls', peer, '--initial-cluster', all]
    scope.keep(new Subprocess(PROGRAM, [...own, ...places, ...others], { stdio: 'ignore' }))
  }
  for (const url of clients) await until(`${url} is healthy`, READY_WAIT_MS, () => isHealthy(url))
  return clients
}

async function isHealthy(url: string): Promise<boolean> {
  const response = await fetch(`${url}/health`).catch(() => undefined)
  return response !== undefined && ((await response.json()) as { health?: string }).health === 'true'
}
