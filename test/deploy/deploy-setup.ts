/** What the quick and the slow tests of `deploy` share. */

import { composeContainers, kubernetesContainers } from './deploy-files.ts'

export const SECRET = 'S'.repeat(40)

export const SPECS = {
  'Docker Compose': (port: number) => composeContainers(port, SECRET),
  Kubernetes: (port: number) => kubernetesContainers(port, { hearsay: { secret: `${SECRET}\n` } }),
} as const
