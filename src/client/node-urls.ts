/** The addresses that a program passes to `connect`, in all their spellings. */

import { invalidArgument } from '../core/errors.ts'
import { isAddress } from '../transport/link-url.ts'
import { kindOf } from './codecs/kinds.ts'

export const URLS_MAX = 256

/** Returns `ws://` and `wss://` addresses. Throws `ERR_INVALID_ARGUMENT`. */
export function toUrls(urls: string | URL | readonly (string | URL)[]): readonly string[] {
  if (isUrl(urls)) return [toUrl(urls)]
  const list: readonly unknown[] = typeof urls === 'string' ? splitUrls(urls) : urls
  if (!Array.isArray(list) || list.length === 0 || list.length > URLS_MAX) {
    throw invalidArgument(`connect needs one address or an array of up to ${URLS_MAX}`)
  }
  return [...new Set(Array.from(list, toUrl))]
}

/** Commas or spaces separate addresses, as in `HEARSAY_URL`. A single address may contain them too, in its password or its query. */
function splitUrls(text: string): readonly string[] {
  const parts = text
    .split(/[\s,]/)
    .filter((part) => part !== '')
    .map(withoutHttp)
  return parts.every(isAddress) && !/[@?]/.test(text) ? parts : [text]
}

function isUrl(value: unknown): value is URL {
  return kindOf(value) === 'URL'
}

/** The dashboard has the address of its node, and may add a fragment. */
function withoutHttp(address: string): string {
  return address.replace(/^http(s?:\/\/[^#]*).*/, 'ws$1')
}

function toUrl(given: unknown): string {
  const url = typeof given === 'string' || isUrl(given) ? withoutHttp(String(given)) : given
  if (typeof url !== 'string' || !isAddress(url))
    throw invalidArgument(`${url} is not an address such as ws://host:7070 or host:7070`)
  return url.includes('://') ? url : `ws://${url}`
}
