/** Runs `hearsay serve`, in any version, as a child process with a client for it. */

import { type Client, type Codec, connect, type Store, string } from '../../src/client/index.ts'
import { commandPath } from '../../src/local/spawn-node.ts'
import type { Scope } from './scope.ts'
import { EXIT_WITH_PARENT_FLAGS, type Exit, Subprocess } from './subprocess.ts'

const STOP_WAIT_MS = 30_000
const TAIL_CHARS = 2_000
const LINE_CHARS_MAX = 400

export interface ServeOptions {
  readonly flags?: readonly string[]
  /** The program, for another version than this one. */
  readonly main?: string
  readonly env?: Readonly<Record<string, string>>
  /** A command that starts the node, for example in a cgroup. It must not fork. */
  readonly inside?: readonly string[]
}

export class ServedNode extends Subprocess {
  #url = ''
  #client: Client<string> | undefined

  /** Resolves when the node is ready. If the node ends before, rejects with its last error. */
  static async start(
    scope: Scope,
    { flags = [], main = commandPath(), env, inside = [] }: ServeOptions,
  ): Promise<ServedNode> {
    const [program = '', ...args] = [...inside, process.execPath, ...EXIT_WITH_PARENT_FLAGS, main, 'serve', ...flags]
    // A variable, because the previous release refuses the flag.
    const memory = flags.includes('--data-dir') ? {} : { HEARSAY_IN_MEMORY: '1' }
    const node = new ServedNode(program, args, {
      env: { ...process.env, ...memory, ...env },
      stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
    })
    scope.keep(node)
    const [url] = await node.until(/wss?:\/\/[\w.]+:\d+/).catch(() => [])
    if (url === undefined) throw new Error(`the node did not start: ${node.end}`)
    node.#url = url
    return node
  }

  get client(): Client<string> {
    this.#client ??= connect(this.#url, { codec: string })
    return this.#client
  }

  /** Describes the end of the process, with the last error or line that it logged; undefined while it runs. */
  override get end(): string | undefined {
    if (super.end === undefined) return undefined
    const lines = this.stderr.text.slice(-TAIL_CHARS).trim().split('\n')
    const words = (lines.findLast((line) => line.includes('ERR_')) ?? lines.at(-1) ?? '').slice(0, LINE_CHARS_MAX)
    return `${super.end}${words === '' ? '' : `: ${words}`}`
  }

  override async kill(): Promise<Exit> {
    const [exit] = await Promise.all([super.kill(), this.#client?.close()])
    return exit
  }

  override async stop(): Promise<Exit> {
    await this.#client?.close()
    return super.stop(STOP_WAIT_MS)
  }

  /** Rejects unless the node exits with code 0. */
  async stopCleanly(): Promise<void> {
    const { code } = await this.stop()
    if (code !== 0) throw new Error(`the node at ${this.#url} did not shut down cleanly: ${this.end}`)
  }
}

/** Reads any bytes as text, so that values of all codecs can be compared. */
export const BASE64: Codec<string> = {
  name: 'base64',
  encode: (text) => Buffer.from(text, 'base64'),
  decode: (bytes) => bytes.toBase64(),
}

/** Returns all keys and values that a store shows. */
export async function contentsOf(store: Pick<Store<string>, 'scan'>): Promise<ReadonlyMap<string, string>> {
  const found = new Map<string, string>()
  for await (const { key, value } of store.scan()) found.set(key, value)
  return found
}
