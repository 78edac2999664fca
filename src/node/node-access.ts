/**
 * The secrets and the certificate of a node. Both are reloaded when their files change. An invalid, empty or missing
 * file is rejected, so it can never disable authentication. The status reports it until it is usable again.
 */

import { type Access, OPEN, readSecrets, type Secrets } from '../access/secret.ts'
import { HearsayError, invalidArgument } from '../core/errors.ts'
import type { Logger, Timers } from '../core/ports.ts'
import { followText, readTextFile } from '../platform/text-file.ts'
import { type Certificate, readCertificate } from '../transport/certificate.ts'
import type { TlsOptions } from '../transport/tls-port.ts'
import type { NodeSettings } from './node-options.ts'

export type AccessOptions = Pick<NodeSettings, 'secretFile' | 'tlsCert' | 'tlsKey'> & {
  readonly secret: string | undefined
}

type FollowedFile = 'secret file' | 'certificate'

export class NodeAccess implements TlsOptions, Access {
  /** Whether the node has a secret or a certificate, or may get one from a file. */
  readonly takesTls: boolean
  certificate: Certificate | undefined
  #secrets: Secrets = OPEN
  readonly #listeners = new Set<() => void>()
  /** Why the node rejected the current version of each file. */
  readonly #rejections = new Map<FollowedFile, string>()
  readonly #timers: Timers
  readonly #logger: Logger
  readonly #ends: (() => void)[] = []

  private constructor(takesTls: boolean, timers: Timers, logger: Logger) {
    this.takesTls = takesTls
    this.#timers = timers
    this.#logger = logger
  }

  /** Rejects with `ERR_INVALID_ARGUMENT` that names the option. */
  static async open(options: AccessOptions, timers: Timers, logger: Logger): Promise<NodeAccess> {
    const { secret, secretFile, tlsCert, tlsKey } = options
    if (secret !== undefined && secretFile !== undefined) throw invalidArgument('set secret or secretFile, not both')
    const takesTls = secret !== undefined || secretFile !== undefined || tlsCert !== undefined
    const access = new NodeAccess(takesTls, timers, logger)
    try {
      if (secret !== undefined) access.#secrets = readSecrets(secret, 'secret')
      if (secretFile !== undefined)
        await access.#follow(
          'secret file',
          () => readTextFile(secretFile, 'secretFile'),
          (text) => access.#replace(readSecrets(text, 'secretFile')),
        )
      if (tlsCert !== undefined && tlsKey !== undefined)
        await access.#follow(
          'certificate',
          async () => `${await readTextFile(tlsCert, 'tlsCert')}\n${await readTextFile(tlsKey, 'tlsKey')}`,
          (pem) => {
            access.certificate = readCertificate(pem)
          },
        )
      return access
    } catch (error) {
      access.close()
      throw error
    }
  }

  get certificateEndMs(): number | undefined {
    return this.certificate?.endMs
  }

  get rejectedFiles(): Access['rejectedFiles'] {
    if (this.#rejections.size === 0) return undefined
    return Array.from(this.#rejections, ([file, reason]) => ({ file, reason }))
  }

  secrets(): Secrets {
    return this.#secrets
  }

  subscribe(changed: () => void): () => void {
    this.#listeners.add(changed)
    return () => void this.#listeners.delete(changed)
  }

  /** Stops watching the files. */
  close(): void {
    for (const end of this.#ends) end()
  }

  #replace(secrets: Secrets): void {
    this.#secrets = secrets
    for (const changed of [...this.#listeners]) changed()
  }

  /** Uses the text now, and again whenever it changes. */
  async #follow(what: FollowedFile, read: () => Promise<string>, use: (text: string) => void): Promise<void> {
    const present = await read()
    use(present)
    const changed = (text: string | HearsayError): void => {
      try {
        if (typeof text !== 'string') throw text
        use(text)
        this.#rejections.delete(what)
        this.#logger.info({}, `The node uses the new ${what}`)
      } catch (error) {
        if (!(error instanceof HearsayError)) throw error
        this.#rejections.set(what, error.message)
        this.#logger.warn({ reason: error.message }, `The node cannot use the new ${what}, and keeps the old one`)
      }
    }
    this.#ends.push(followText(present, read, this.#timers, changed))
  }
}
