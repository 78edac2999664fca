/** Versions as text and as times, for programs that pass them through a URL, a header or a form. */

import { invalidArgument } from '../core/errors.ts'
import type { Version } from '../core/model/entry.ts'
import { unixMsFromHlc } from '../core/model/hybrid-clock.ts'
import { aheadByOf } from '../core/model/origin.ts'
import { isVersion, toVersion } from './store/consistency-options.ts'

/**
 * Returns a version as ASCII text, which is also the content of the key's `ETag` over HTTP. The texts do not sort by age.
 * Throws `ERR_INVALID_ARGUMENT`.
 */
export function formatVersion(version: Version): string {
  const { time, origin } = toVersion(version, 'the argument of formatVersion')
  return `${time}/${origin}`
}

/** Reads the result of `formatVersion`, to be passed to `ifVersion` or `after`. Throws `ERR_INVALID_ARGUMENT` for other text. */
export function parseVersion(text: string): Version {
  const [, time, origin] = /^(0|[1-9]\d*)\/(.*)$/.exec(text) ?? []
  const version = { time: Number(time), origin }
  if (!isVersion(version)) throw invalidArgument('parseVersion needs text from formatVersion')
  return version
}

/**
 * Returns when the write with this version was made, in Unix ms, as accurately as the clocks of the nodes agree. Throws
 * `ERR_INVALID_ARGUMENT`.
 */
export function timeOfVersion(version: Version): number {
  const { time, origin } = toVersion(version, 'the argument of timeOfVersion')
  // A write that replaces an entry from the future has a timestamp beyond it, and its origin says by how much.
  return unixMsFromHlc(time - aheadByOf(origin))
}
