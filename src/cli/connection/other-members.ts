/** Puts a question to every other member of a node's cluster. */

import type { Admin } from '../../client/admin.ts'
import type { MemberReport } from '../../core/protocol/report.ts'
import type { Io, RemoteArgs } from '../io/io.ts'
import { inGroups } from '../records/key-pages.ts'
import { unlessRefused } from '../records/node-clock.ts'
import { tryClient } from './node-client.ts'

const CONNECTIONS_MAX = 128

interface Answers<T> {
  readonly answers: readonly T[]
  /** The members without an answer; `undefined` if the token does not allow listing the members. */
  readonly unasked: readonly string[] | undefined
}

/** Members that seem dead are asked too, since they may be on the other side of a partition. */
export async function askOtherMembers<T>(
  admin: Admin,
  args: RemoteArgs,
  io: Io,
  ask: (admin: Admin) => Promise<T>,
): Promise<Answers<T>> {
  const members = await admin.members().catch(unlessRefused)
  if (members === undefined) return { answers: [], unasked: undefined }
  const answerOf = async ({ name, address, status }: MemberReport): Promise<T | undefined> => {
    if (address === '' || status === 'left') return undefined
    return tryClient({ ...args, url: [address] }, io, async (client) => {
      // Another node may have that address by now, or in this network.
      const isThatMember = (await client.admin.status()).name === name
      return isThatMember ? ask(client.admin) : undefined
    })
  }
  const answers: T[] = []
  const unasked: string[] = []
  const others = members.filter(({ self }) => !self)
  for await (const group of inGroups(others, CONNECTIONS_MAX)) {
    const given = await Promise.all(group.map(answerOf))
    for (const [at, { name }] of group.entries()) {
      const answer = given[at]
      if (answer === undefined) unasked.push(name)
      else answers.push(answer)
    }
  }
  return { answers, unasked }
}
