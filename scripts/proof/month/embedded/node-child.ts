/** A node with its embedded readers, in a child process. */

import { createNode, type HearsayNode, type NodeOptions, string } from '../../../../src/index.ts'
import { ACCOUNTS, Audit, type Tally } from './audit.ts'

const audit = new Audit()
let node: HearsayNode<string>

export async function open(options: NodeOptions<string>): Promise<void> {
  node = await createNode({ ...options, codec: string, faults: true, logLevel: 'warn' })
}

export async function startReaders(): Promise<void> {
  audit.poll('getManySync', async () => node.getManySync(ACCOUNTS))
  await audit.readFrom('embedded', node)
}

export function tallies(): ReadonlyMap<string, Tally> {
  return audit.tallies
}
