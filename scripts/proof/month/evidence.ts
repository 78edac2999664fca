/** After a failure, prints a summary of each node, and saves all logs and reports in a folder that outlives the proof. */

import { mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Client } from '../../../src/client/index.ts'
import { messageOf, type Say } from '../../support/part.ts'
import { withClient } from '../served-cluster.ts'
import type { Shape } from './shape.ts'

const PRINTED_WARNINGS = 60

export async function saveEvidence(say: Say, shape: Shape): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-month-failure-'))
  const summaries = shape
    .runningUrls()
    .map((url) =>
      withClient(url, (client) => saveReports(client, folder), shape.secret).catch(
        (error) => `${url}: ${messageOf(error)}`,
      ),
    )
  for (const summary of await Promise.all(summaries)) say(summary)
  const logs = shape.logs()
  for (const [name, log] of logs) writeFileSync(join(folder, `${name}.log`), log)
  // Each line begins with its time.
  const lines = [...logs.values()].flatMap((log) => log.split('\n')).sort()
  const warnings = lines.filter((line) => /\b(warn|error)\b/i.test(line))
  say(`the latest warnings:\n${warnings.slice(-PRINTED_WARNINGS).join('\n')}`)
  say(`the logs and reports of all nodes are in ${folder}`)
}

/** Returns a summary. */
async function saveReports({ admin }: Client<string>, folder: string): Promise<string> {
  const status = await admin.status()
  const memberReports = await admin.members().catch(messageOf)
  writeFileSync(join(folder, `${status.name}.json`), JSON.stringify({ status, members: memberReports }, undefined, 2))
  const { state, members, links, voters, quorum, stalenessMs, keys, tombstones, catchUps } = status
  const summary = {
    state,
    members,
    links,
    voters,
    available: quorum?.available,
    stalenessMs,
    keys,
    tombstones,
    catchUps,
  }
  return `${status.name}: ${JSON.stringify(summary)}`
}
