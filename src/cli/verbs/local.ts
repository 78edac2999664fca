/** `hearsay local`: runs a command against a temporary cluster, and injects faults into that cluster or the demo's. */

import { HearsayError } from '../../core/errors.ts'
import { withoutPasswords } from '../../diagnosis/words.ts'
import { LOCAL_NODES_DEFAULT, LOCAL_NODES_MAX } from '../../local/cluster-options.ts'
import { type ArgsOf, resolveFlags } from '../command/flags.ts'
import { defineVerb, usage, type Verb } from '../command/verb.ts'
import type { VerbIo } from '../command/verb-io.ts'
import { EXIT } from '../io/exit-codes.ts'
import { type ClusterChoice, sendAction } from '../local/action-channel.ts'
import { DEMO_DIR } from './demo.ts'

const FLAGS = {
  nodes: {
    type: 'number',
    least: 1,
    most: LOCAL_NODES_MAX,
    describe: `for run: number of nodes (default: ${LOCAL_NODES_DEFAULT})`,
  },
  dir: {
    type: 'string',
    isPath: true,
    describe: 'folder of the cluster; run keeps the data and the logs there, instead of in a temporary folder',
  },
  url: { type: 'list', isWords: true, describe: 'address of any node of the cluster (default: HEARSAY_URL)' },
  timeout: { type: 'number', least: 1, isSpan: true, describe: 'for converged: maximum wait, as in 5s (default: 30s)' },
} as const

type LocalArgs = ArgsOf<typeof FLAGS>

/** Each action with the flags that it reads. */
const ACTIONS: ReadonlyMap<string, readonly string[]> = new Map([
  ['run', ['nodes', 'dir']],
  ['partition', ['url', 'dir']],
  ['heal', ['url', 'dir']],
  ['crash', ['url', 'dir']],
  ['stop', ['url', 'dir']],
  ['start', ['url', 'dir']],
  ['converged', ['url', 'dir', 'timeout']],
  ['url', ['url', 'dir']],
])
const ACTION_NAMES: readonly string[] = [...ACTIONS.keys()]
const LOGS_HINT = '`hearsay local run --dir FOLDER` keeps the logs of the nodes, as the demo does'
const NO_CLUSTER_HINT =
  'this works within `hearsay local run -- COMMAND`, or beside `hearsay demo`; --url or --dir selects such a cluster'

export const local: Verb = defineVerb({
  name: 'local',
  isShellOnly: true,
  ignoresEnvironment: true,
  summary: 'Run a script on a local cluster, and inject faults.',
  details:
    '`run` starts a cluster on free ports, and runs the command after -- with the addresses of all nodes in HEARSAY_URL. It passes on the signals and the exit code, and then removes the cluster.\n\nThe other actions return when they have taken effect. They apply to the cluster at HEARSAY_URL, or else to the demo of this folder, and refuse any cluster that neither `run` nor the demo has started. A partition replaces the previous one, and the nodes that it does not name form a further side. `converged` exits with code 4 if the running nodes still differ after its timeout.',
  operands: [
    { name: 'ACTION', describe: `one of ${ACTION_NAMES.join(', ')}`, choices: ACTION_NAMES },
    { name: 'ARGUMENT', describe: 'a command, the sides of a partition, or a node', optional: true, many: true },
  ],
  flags: FLAGS,
  hints: {
    ERR_FOLDER_IN_USE: 'set --dir to another folder, or omit it',
    ERR_TIMEOUT: LOGS_HINT,
    ERR_UNREACHABLE: LOGS_HINT,
  },
  examples: [
    ['hearsay local run --nodes 3 -- sh story.sh', 'a script on three new nodes'],
    ['hearsay local partition n1,n2 n3', 'cut the links between two sides'],
    ['hearsay local heal', 'end the partition'],
    ['hearsay local crash n2', 'kill a node; stop shuts it down cleanly'],
    ['hearsay local start n2', 'start it again with its data'],
    ['hearsay local converged', 'wait until the running nodes have the same data'],
    ['hearsay local url n3', 'print the address of a node'],
  ],
  run: async (args, [name = '', ...words], io) => {
    checkAction(name, args)
    if (name === 'run') {
      if (!words[0]) throw usage('run needs a command, as in: hearsay local run -- sh story.sh')
      // Loaded only here, so that the other actions start faster.
      const { runWithCluster } = await import('../local/run-with-cluster.ts')
      return runWithCluster(words, { nodes: args.nodes, dir: args.dir }, io)
    }
    const choice = chosenCluster(args, io)
    const line = await sendAction(choice, { name, words, timeout: args.timeout })
    if (line === undefined) return io.fail(noCluster(choice), NO_CLUSTER_HINT)
    if (name === 'url') await io.print(line)
    else io.tell(line)
    return EXIT.ok
  },
})

function checkAction(name: string, args: LocalArgs): void {
  const flags = ACTIONS.get(name)
  if (flags === undefined)
    throw usage(`no such action: ${JSON.stringify(name)}; the actions are ${ACTION_NAMES.join(', ')}`)
  const [ignored] = Object.entries(args).find(([flag, value]) => value !== undefined && !flags.includes(flag)) ?? []
  if (ignored !== undefined) throw usage(`--${ignored} has no effect on local ${name}`)
}

function chosenCluster({ url, dir }: LocalArgs, io: VerbIo): ClusterChoice {
  if (url !== undefined && dir !== undefined) throw usage('select the cluster with --url or with --dir, not both')
  if (dir === '' || url?.length === 0) throw usage(`${dir === '' ? '--dir' : '--url'} is empty`)
  if (dir !== undefined) return { dir }
  const urls = url ?? (resolveFlags({ url: FLAGS.url }, {}, io.env) as LocalArgs).url
  if (urls !== undefined) return { urls }
  if (io.env.HEARSAY_URL !== undefined) throw usage('HEARSAY_URL is empty; unset it to select the demo of this folder')
  return { dir: io.env.HEARSAY_DIR || DEMO_DIR }
}

function noCluster(choice: ClusterChoice): HearsayError {
  const place = 'dir' in choice ? `in ${choice.dir}` : `at ${withoutPasswords(choice.urls.join(', '))}`
  return new HearsayError('ERR_UNREACHABLE', `no local cluster runs ${place}`)
}
