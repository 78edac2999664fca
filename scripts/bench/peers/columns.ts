/** The columns of the comparison: the chosen stores that are installed, and hearsay once more for another checkout. */

import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { refuse, type Say } from '../../support/part.ts'
import type { BenchOptions } from '../options.ts'
import { inspect } from './installation.ts'
import type { PeerRow, Workload } from './rows.ts'
import { PROGRAM_PATH } from './stores/hearsay.ts'
import { STORE_NAMES, STORES, type StoreName } from './stores/list.ts'
import type { Reading } from './trial.ts'

const ROOT = join(import.meta.dirname, '../../../..')

export interface Results {
  readonly title: string
  /** Whether hearsay is compared with these results. */
  readonly isPeer: boolean
  /** One reading for each round. */
  readonly readings: Map<PeerRow, Reading[]>
}

export interface Column extends Results {
  readonly store: StoreName
  readonly home: string
}

/** Prints the versions of each peer, or how to install it. */
export function chosenColumns({ stores, other, peersDir }: BenchOptions, say: Say): Column[] {
  if (other !== undefined && !existsSync(join(other, PROGRAM_PATH))) refuse(`--other is not a built checkout: ${other}`)
  const chosen = STORE_NAMES.filter((store) => stores?.split(',').includes(store) ?? true)
  return chosen.flatMap((store) => {
    const { requirements } = STORES[store]
    const isPeer = requirements !== undefined
    const column = (title: string, home: string): Column => ({
      title,
      isPeer,
      store,
      home: resolve(home),
      readings: new Map(),
    })
    if (requirements === undefined) {
      const own = column(store, ROOT)
      return other === undefined ? [own] : [own, column(`other ${store}`, other)]
    }
    const installation = inspect(resolve(peersDir), requirements)
    if (installation.kind === 'incomplete') {
      say(`SKIPPED: ${store}. ${installation.advice}`)
      return []
    }
    say(installation.versions)
    return [column(store, peersDir)]
  })
}

/** An embedded node shares its process with the application, which therefore cannot outlive it or move to another site. */
export function hasRow({ store }: Column, { group, isAtFollower }: Pick<Workload, 'group' | 'isAtFollower'>): boolean {
  if (group === 'lock') return STORES[store].hasLocks === true
  if (group === 'transfer') return STORES[store].hasTransactions === true
  const needsServer = group === 'idle' || group === 'kill' || isAtFollower === true
  return store !== 'embedded' || !needsServer
}
