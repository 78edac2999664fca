/**
 * Releases as the protocol sees them. A release works with the one before it, and no further back. A node announces its
 * release in its hellos and envelopes, and nobody sends it anything that a later release has added.
 */

/** 100 times the major version plus the minor one. A patch version never changes the protocol. */
export type Release = number

export const RELEASE: Release = 10
export const PREVIOUS_RELEASE: Release = 9

const MINORS = 100

export function releaseOf(major: number, minor: number): Release {
  return MINORS * major + minor
}

/** For example `0.10`. */
export function releaseName(release: Release): string {
  return `${Math.floor(release / MINORS)}.${release % MINORS}`
}

/** The oldest version that this one works with, for messages. */
export const OLDEST_VERSION: string = `${releaseName(PREVIOUS_RELEASE)}.0`
