/** Devices, mirrors, messages and invalidators need asynchronous clients, so they run as a program alongside the plan. */

import type { Feature } from '../plan/features.ts'
import type { Plan } from '../plan/plan.ts'
import { keepCaches } from '../program/invalidators.ts'
import { exchangeMessages } from '../program/messengers.ts'
import { keepMirrors } from '../program/mirror-readers.ts'
import type { Program } from '../program/program.ts'
import type { Workload } from '../program/run-program.ts'
import { runDevices } from './devices.ts'

/** `forMs`: how long the clients work. */
type FeatureClients = (program: Program, forMs: number) => Promise<void>

const CLIENTS: Readonly<Partial<Record<Feature, FeatureClients>>> = {
  devices: (program, forMs) => runDevices(program, 'faulty', forMs),
  mirrors: keepMirrors,
  messages: exchangeMessages,
  invalidators: keepCaches,
}

/** Returns `undefined` if the features of the plan need no program. */
export function programOfFeatures({ features = [], lengthMs }: Plan): Workload | undefined {
  const wanted = features.flatMap((feature) => CLIENTS[feature] ?? [])
  if (wanted.length === 0) return undefined
  return async (cluster) => {
    await Promise.all(wanted.map((run) => run(cluster as Program, lengthMs)))
  }
}
