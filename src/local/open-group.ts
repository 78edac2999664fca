/** Gives a local cluster its folder and free ports, and starts it. A failed start leaves nothing behind. */

import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { invalidArgument } from '../core/errors.ts'
import { listWords } from '../diagnosis/words.ts'
import { parseListen } from '../node/node-options.ts'
import { hostAndPort } from '../transport/link-url.ts'
import { nodesIn, takeFolder } from './cluster-folder.ts'
import type { ClusterSettings } from './cluster-options.ts'
import { untilReady } from './group-waits.ts'
import { NodeGroup } from './node-group.ts'
import { LOOPBACK, nodeNames, type Place, placesAt, type ServeOptions } from './place.ts'
import { reservePort } from './port-reservation.ts'

export interface OpenGroup {
  readonly group: NodeGroup
  readonly dir: string
  /** Ends the nodes, and then releases the ports and the folder. */
  close(): Promise<void>
}

type Defer = (end: () => unknown) => void

/** Resolves when all calls work. `onDeath` is called for a node that ends without a request after that. */
export async function openGroup(
  settings: ClusterSettings,
  onDeath?: (name: string, why: string) => void,
): Promise<OpenGroup> {
  const ends: (() => unknown)[] = []
  const defer: Defer = (end) => void ends.unshift(end)
  const close = async (): Promise<void> => {
    for (const end of ends) await end()
  }
  let isReady = false
  try {
    const dir = await prepareFolder(settings, defer)
    const group = new NodeGroup(await preparePlaces(dir, settings.nodes, defer), {
      isNew: nodesIn(dir).length === 0,
      temporaryFolder: settings.dir === undefined ? dir : undefined,
      onDeath: (name, why) => {
        if (isReady) onDeath?.(name, why)
      },
    })
    defer(() => group.close())
    await group.startAll()
    await untilReady(group)
    isReady = true
    return { group, dir, close }
  } catch (error) {
    await close()
    throw error
  }
}

async function prepareFolder({ dir, nodes }: ClusterSettings, defer: Defer): Promise<string> {
  if (dir === undefined) {
    const temporary = resolve(await mkdtemp(join(tmpdir(), 'hearsay-local-')))
    defer(() => rm(temporary, { recursive: true, force: true, maxRetries: 5 }))
    return temporary
  }
  defer(await takeFolder(dir))
  // The other nodes would wait for their votes and acknowledgements.
  const absent = nodesIn(dir).filter((name) => !nodeNames(nodes.length).includes(name))
  if (absent.length > 0)
    throw invalidArgument(`the cluster in ${dir} also has ${listWords(absent)}: start all nodes, or use another folder`)
  return dir
}

async function preparePlaces(dir: string, nodes: readonly ServeOptions[], defer: Defer): Promise<readonly Place[]> {
  const freePort = async (): Promise<number> => {
    const { port, release } = await reservePort()
    defer(release)
    return port
  }
  const ports: number[] = []
  const options: ServeOptions[] = []
  for (const given of nodes) {
    ports.push(await freePort())
    const redis = given.resp === undefined ? undefined : parseListen(given.resp)
    const resp = redis && hostAndPort(redis.host || LOOPBACK, redis.port || (await freePort()))
    options.push({ ...given, resp })
  }
  const places = placesAt(dir, ports, (index) => options[index] ?? {})
  for (const { logFile } of places) await writeFile(logFile, '')
  return places
}
