/** Unpacks a release for the tests of a file or of a `describe` block. */

import { afterAll, beforeAll } from 'vitest'
import { type Build, type Release, type UnpackedRelease, unpackRelease } from '../../scripts/proof/release.ts'

/** The returned function works in tests and hooks. */
export function useRelease(release: Release): () => Build {
  let unpacked: UnpackedRelease
  beforeAll(async () => {
    unpacked = await unpackRelease(release)
  })
  afterAll(() => unpacked.remove())
  return () => unpacked
}
