/**
 * Reads the files in `scripts/deploy`, and derives the containers that Docker Compose or Kubernetes would start from them.
 * It understands only the fields that these files use. The port 7070 is replaced by a free one.
 */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseAllDocuments } from 'yaml'
import { ROOT } from '../support/doc-page.ts'

export type Probe =
  | { readonly kind: 'http'; readonly port: number; readonly path: string }
  | { readonly kind: 'command'; readonly words: readonly string[] }

export interface Mount {
  readonly path: string
  /** The volume that outlives the container; `undefined`: the folder starts with only `files`. */
  readonly volume?: string | undefined
  readonly files?: Readonly<Record<string, string>> | undefined
}

export interface ContainerSpec {
  readonly name: string
  readonly command: readonly string[]
  readonly env: Readonly<Record<string, string>>
  readonly mounts: readonly Mount[]
  readonly memoryBytes: number
  /** The names that resolve to the container, and whether they do so before it is ready. */
  readonly dns: { readonly names: readonly string[]; readonly needsReadiness: boolean }
  /** The port to which clients are led. */
  readonly clientPort: number
  readonly readiness: Probe
  readonly liveness: Probe
  readonly preStop: readonly string[] | undefined
  readonly stopGraceMs: number
  readonly minReadyMs: number
}

interface Image {
  readonly command: readonly string[]
  readonly env: Readonly<Record<string, string>>
  readonly healthCheck: readonly string[]
  readonly user: string
}

/** The API server and Docker Compose define these shapes. A missing field fails the test that reads it. */
// biome-ignore lint/suspicious/noExplicitAny: see above
type Yaml = any

const NAMESPACE = 'shop'

function read(file: string): string {
  return readFileSync(join(ROOT, 'scripts/deploy', file), 'utf8')
}

function withPort(text: string, port: number): string {
  return text.replaceAll('7070', String(port))
}

function readYaml(file: string, port: number): Yaml[] {
  return parseAllDocuments(withPort(read(file), port), { merge: true }).map((document) => document.toJS())
}

/** Reads the last stage of the Dockerfile. The port changes only in the variables, which the health check must follow. */
export function readImage(port: number): Image {
  const text = read('Dockerfile').replaceAll('\\\n', '')
  const stage = text.slice(text.lastIndexOf('\nFROM '))
  const wordsOf = (instruction: string): string[] =>
    JSON.parse(new RegExp(`^${instruction} (\\[.*)$`, 'm').exec(stage)?.[1] ?? '')
  return {
    command: [...wordsOf('ENTRYPOINT'), ...wordsOf('CMD')],
    env: Object.fromEntries([...withPort(stage, port).matchAll(/^ENV (\w+)=(.*)$/gm)].map(([, ...pair]) => pair)),
    healthCheck: wordsOf('HEALTHCHECK .* CMD'),
    user: /^USER (.*)$/m.exec(stage)?.[1] ?? 'root',
  }
}

export function composeContainers(port: number, secret: string): ContainerSpec[] {
  const image = readImage(port)
  const [{ services }] = readYaml('compose.yaml', port)
  const interpolate = ([name, value]: [string, string]) => [name, value.replace(/\$\{HEARSAY_SECRET\b.*\}/, secret)]
  return Object.entries<Yaml>(services).map(([name, service]) => ({
    name,
    command: image.command,
    env: { ...image.env, ...Object.fromEntries(Object.entries<string>(service.environment).map(interpolate)) },
    mounts: service.volumes.map((line: string) => ({ volume: line.split(':')[0], path: line.split(':')[1] })),
    memoryBytes: numberBefore('g', service.mem_limit) * 2 ** 30,
    dns: { names: [name], needsReadiness: false },
    clientPort: Number(service.ports[0].split(':').at(-1)),
    readiness: { kind: 'command', words: image.healthCheck },
    liveness: { kind: 'command', words: image.healthCheck },
    preStop: undefined,
    stopGraceMs: numberBefore('s', service.stop_grace_period) * 1_000,
    minReadyMs: 0,
  }))
}

export function kubernetesObjects(port: number): Yaml[] {
  const [{ resources }] = readYaml('kubernetes/kustomization.yaml', port)
  return resources.flatMap((file: string) => readYaml(`kubernetes/${file}`, port))
}

/** `secrets`: the files of each Secret, by its name. */
export function kubernetesContainers(port: number, secrets: Record<string, Record<string, string>>): ContainerSpec[] {
  const image = readImage(port)
  const objects = kubernetesObjects(port)
  const { metadata, spec: set } = objects.find(({ kind }) => kind === 'StatefulSet')
  const services = objects.filter(({ kind }) => kind === 'Service')
  const headless = services.find(({ metadata, spec }) => metadata.name === set.serviceName && spec.clusterIP === 'None')
  const forClients = services.find((service) => service !== headless)
  const domain = `${headless.metadata.name}.${NAMESPACE}.svc`
  const pod = set.template.spec
  const [container] = pod.containers
  const portOf = (name: string): number => container.ports.find((port: Yaml) => port.name === name).containerPort
  const probeOf = ({ httpGet }: Yaml): Probe => ({ kind: 'http', port: portOf(httpGet.port), path: httpGet.path })
  const mountOf = (podName: string, { name, mountPath: path }: Yaml): Mount => {
    const isClaimed = set.volumeClaimTemplates.some(({ metadata }: Yaml) => metadata.name === name)
    if (isClaimed) return { path, volume: `${name}-${podName}` }
    const { secret } = pod.volumes.find((volume: Yaml) => volume.name === name)
    return { path, files: secrets[secret?.secretName] }
  }
  return Array.from({ length: set.replicas }, (_, ordinal) => `${metadata.name}-${ordinal}`).map((name) => ({
    name,
    command: image.command,
    env: { ...image.env, ...expandVariables(container.env, name) },
    mounts: container.volumeMounts.map((mount: Yaml) => mountOf(name, mount)),
    memoryBytes: numberBefore('Gi', container.resources.limits.memory) * 2 ** 30,
    dns: { names: [domain, `${name}.${domain}`], needsReadiness: headless.spec.publishNotReadyAddresses !== true },
    clientPort: portOf(forClients.spec.ports[0].targetPort),
    readiness: probeOf(container.readinessProbe),
    liveness: probeOf(container.livenessProbe),
    preStop: container.lifecycle.preStop.exec.command,
    stopGraceMs: pod.terminationGracePeriodSeconds * 1_000,
    minReadyMs: updatePauseSeconds(set, container.readinessProbe) * 1_000,
  }))
}

/** The time from a node's first successful probe until an update stops the next pod. */
function updatePauseSeconds(set: Yaml, { periodSeconds, successThreshold = 1 }: Yaml): number {
  const ignoresMinReady = set.podManagementPolicy === 'Parallel'
  return (successThreshold - 1) * periodSeconds + (ignoresMinReady ? 0 : set.minReadySeconds)
}

/** As in Kubernetes, `$(NAME)` refers only to an earlier variable, and otherwise stays as it is. */
function expandVariables(variables: readonly Yaml[], podName: string): Record<string, string> {
  const fields: Record<string, string> = { 'metadata.name': podName, 'metadata.namespace': NAMESPACE }
  const env: Record<string, string> = {}
  for (const { name, value, valueFrom } of variables) {
    const expanded = value?.replace(/\$\((\w+)\)/g, (reference: string, other: string) => env[other] ?? reference)
    env[name] = expanded ?? fields[valueFrom.fieldRef.fieldPath]
  }
  return env
}

function numberBefore(unit: string, quantity: string): number {
  if (!quantity.endsWith(unit)) throw new Error(`${quantity} must have the unit ${unit}`)
  return Number(quantity.slice(0, -unit.length))
}
