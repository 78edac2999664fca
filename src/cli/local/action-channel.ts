/**
 * Carries an action of `hearsay local` to the process that owns a cluster, as one line of JSON in each direction. The
 * owner listens at a machine-wide name for each of its ports, and at one for its folder. These names end with the
 * process, and no node is ever contacted, so an action cannot reach a cluster that was started in any other way.
 */

import { createHash } from 'node:crypto'
import { existsSync, realpathSync } from 'node:fs'
import type { Socket } from 'node:net'
import { type ErrorCode, HearsayError } from '../../core/errors.ts'
import type { NodeGroup } from '../../local/node-group.ts'
import { LOOPBACK } from '../../local/place.ts'
import { connectToName, takeAll, takeName } from '../../platform/machine-name.ts'
import { usage } from '../command/verb.ts'
import { carryOut, type LocalAction } from './actions.ts'

const LINE_CHARS_MAX = 65_536
const LOCAL_ADDRESS = /^(?:\w+:\/\/)?(?:127\.0\.0\.1|localhost):(\d+)\/?$/

/** Selects a cluster by addresses of its nodes, or by its folder. */
export type ClusterChoice = { readonly urls: readonly string[] } | { readonly dir: string }

interface ActionRequest extends LocalAction {
  /** All names by which the user has selected the cluster. */
  readonly channels: readonly string[]
}

type ActionReply = { readonly line: string } | { readonly code: ErrorCode; readonly message: string }

/** Resolves with a function that stops listening. */
export async function acceptActions(group: NodeGroup, dir: string): Promise<() => void> {
  const channels = [...channelsOf({ urls: group.places.map(({ url }) => url) }), ...channelsOf({ dir })]
  const run = async (socket: Socket): Promise<ActionReply> => {
    const request: ActionRequest = JSON.parse((await readLine(socket)) ?? '')
    if (!request.channels.every((channel) => channels.includes(channel)))
      throw usage('the addresses do not all belong to one local cluster')
    return { line: await carryOut(request, group) }
  }
  const answer = async (socket: Socket): Promise<void> => {
    const reply = await run(socket).catch(toReply)
    socket.end(`${JSON.stringify(reply)}\n`)
  }
  const close = await takeAll(channels.map((channel) => takeName(channel, answer)))
  if (close !== undefined) return close
  const ports = group.places.map(({ port }) => port).join(', ')
  throw new HearsayError('ERR_ADDRESS_IN_USE', `a stopped node of another local cluster has one of the ports ${ports}`)
}

/** Resolves with the line to print, or with `undefined` if there is no such cluster. Rejects with the action's error. */
export async function sendAction(choice: ClusterChoice, action: LocalAction): Promise<string | undefined> {
  const channels = channelsOf(choice)
  const socket = channels[0] === undefined ? undefined : await connectToName(channels[0])
  if (socket === undefined) return undefined
  socket.write(`${JSON.stringify({ ...action, channels } satisfies ActionRequest)}\n`)
  const text = await readLine(socket)
  socket.destroy()
  if (text === undefined) throw new HearsayError('ERR_CLOSED', 'the cluster has ended')
  const reply: ActionReply = JSON.parse(text)
  if ('line' in reply) return reply.line
  throw new HearsayError(reply.code, reply.message)
}

function channelsOf(choice: ClusterChoice): readonly string[] {
  if ('urls' in choice) return choice.urls.map((url) => channelOf(url.replace(LOCAL_ADDRESS, `${LOOPBACK}:$1`)))
  return existsSync(choice.dir) ? [channelOf(`folder ${realpathSync(choice.dir)}`)] : []
}

function channelOf(place: string): string {
  return `local/${createHash('sha256').update(place).digest('hex')}`
}

function toReply(error: unknown): ActionReply {
  if (error instanceof HearsayError) return { code: error.code, message: error.message }
  return { code: 'ERR_UNREACHABLE', message: String(error) }
}

/** Resolves with `undefined` if the connection ends before the line does. */
function readLine(socket: Socket): Promise<string | undefined> {
  return new Promise((resolve) => {
    let text = ''
    socket.setEncoding('utf8').on('data', (part) => {
      text += part
      if (text.length > LINE_CHARS_MAX) socket.destroy()
      else if (text.endsWith('\n')) resolve(text)
    })
    for (const event of ['error', 'close']) socket.on(event, () => resolve(undefined))
  })
}
