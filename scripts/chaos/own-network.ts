/**
 * A network namespace for each node, joined by a bridge in another namespace, so the machine's own network stays
 * untouched. Firewall rules drop packets. Needs root on Linux.
 */

import type { NodeHost } from '../proof/child-cluster.ts'
import type { Scope } from '../support/scope.ts'
import { type Need, run } from './chaos-part.ts'

const PORT = 7070
const ETHERNET_BYTES = 14

/** The fate of a packet: it is lost, or its sender gets a reset, as from a closed port. */
export type Fate = 'DROP' | 'REJECT'

export const NETWORK: Need = {
  right: 'create network namespaces',
  attempt(scope) {
    const network = new OwnNetwork(scope, 2)
    for (const fate of ['DROP', 'REJECT'] as const) network.cut(0, 1, fate)
  },
}

export class OwnNetwork {
  readonly hosts: NodeHost[] = []

  constructor(scope: Scope, count: number) {
    const hub = addSpace(scope, 'hub')
    run('ip', '-n', hub, 'link', 'add', 'bridge', 'type', 'bridge')
    run('ip', '-n', hub, 'link', 'set', 'bridge', 'up')
    for (let at = 0; at < count; at++) {
      const space = addSpace(scope, String(at + 1))
      const port = `port${at + 1}`
      run('ip', 'link', 'add', port, 'netns', hub, 'type', 'veth', 'peer', 'name', 'eth0', 'netns', space)
      run('ip', '-n', hub, 'link', 'set', port, 'master', 'bridge', 'up')
      run('ip', '-n', space, 'address', 'add', `${hostOf(at)}/24`, 'dev', 'eth0')
      for (const device of ['lo', 'eth0']) run('ip', '-n', space, 'link', 'set', device, 'up')
      this.hosts.push({ address: `${hostOf(at)}:${PORT}`, inside: ['ip', 'netns', 'exec', space] })
    }
  }

  /** Blocks packets from one node to another. Nodes count from 0. */
  cut(from: number, to: number, fate: Fate): void {
    // The packet with the reset must itself pass the firewall.
    const how =
      fate === 'DROP'
        ? ['-j', 'DROP']
        : ['!', '--tcp-flags', 'RST', 'RST', '-j', 'REJECT', '--reject-with', 'tcp-reset']
    firewall(to, '-A', 'INPUT', '-p', 'tcp', '-s', hostOf(from), ...how)
  }

  /** Limits the line of a node in both directions. Packets keep their real size, and may queue for 200 ms. */
  limit(at: number, bytesPerSecond: number): void {
    const shape = ['root', 'tbf', 'rate', `${8 * bytesPerSecond}bit`, 'burst', '3000', 'latency', '200ms']
    run('tc', '-n', spaceOf('hub'), 'qdisc', 'replace', 'dev', `port${at + 1}`, ...shape)
    run('tc', '-n', spaceOf(String(at + 1)), 'qdisc', 'replace', 'dev', 'eth0', ...shape)
    for (const host of this.hosts.keys())
      run('ip', '-n', spaceOf(String(host + 1)), 'link', 'set', 'eth0', 'gso_max_segs', '1')
  }

  /** Unplugs the line of a node, or plugs it in again. */
  setLine(at: number, state: 'up' | 'down'): void {
    run('ip', '-n', spaceOf('hub'), 'link', 'set', `port${at + 1}`, state)
  }

  /** The bytes of the IP packets that a node has sent and received so far. */
  traffic(at: number): { readonly sentBytes: number; readonly receivedBytes: number } {
    const [{ stats64 }] = JSON.parse(run('ip', '-n', spaceOf(String(at + 1)), '-j', '-s', 'link', 'show', 'eth0'))
    const ipBytes = ({ bytes, packets }: Record<'bytes' | 'packets', number>): number =>
      bytes - ETHERNET_BYTES * packets
    return { sentBytes: ipBytes(stats64.tx), receivedBytes: ipBytes(stats64.rx) }
  }

  /** Removes all blocks. */
  heal(): void {
    for (const at of this.hosts.keys()) firewall(at, '-F', 'INPUT')
  }
}

function spaceOf(name: string): string {
  return `hearsay-${process.pid}-${name}`
}

function addSpace(scope: Scope, name: string): string {
  const space = spaceOf(name)
  run('ip', 'netns', 'add', space)
  scope.defer(() => run('ip', 'netns', 'delete', space))
  return space
}

function firewall(at: number, ...rule: readonly string[]): void {
  run('ip', 'netns', 'exec', spaceOf(String(at + 1)), 'iptables', ...rule)
}

function hostOf(at: number): string {
  return `10.99.0.${at + 1}`
}
