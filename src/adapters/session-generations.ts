/**
 * `compareAndSet` for `@fastify/session`: a request saves its session only if nobody has destroyed or regenerated it.
 * It needs no quorum, so both sides of a partition keep serving their sessions.
 *
 * On one node, the conditional write makes it atomic. Between nodes, a regeneration waits until all members have its
 * write, and then reads the session again. A member sends its own earlier writes before it acknowledges, so that read
 * shows which of several concurrent writes has won. Across a partition, a marker hides the generation that was replaced.
 */

import { HearsayError } from '../core/errors.ts'
import { generationOf, type Session, type StoredSessions } from './stored-sessions.ts'

const SAVE_ATTEMPTS_MAX = 4
/** Much higher than the limit for a save, so that a burst of saves cannot starve a login. */
const REGENERATION_ATTEMPTS_MAX = 64

/** Rejects with the code `ENOENT` if the stored session is missing, or its generation is not `expected`. */
export function compareAndSet(sessions: StoredSessions, id: string, expected: string, session: Session): Promise<void> {
  const write = hasGeneration(session, id, expected) ? save : regenerate
  return write(sessions, id, expected, session)
}

async function save(sessions: StoredSessions, id: string, expected: string, given: Session): Promise<void> {
  for (let attempts = 0; ; attempts++) {
    const found = await sessions.find(id)
    if (found.kind !== 'live' || !hasGeneration(found.session, id, expected)) throw sessionGone()
    // Fastify saves after every request. If the request only read the session, its copy may be outdated, and must not
    // overwrite a newer change.
    const session = wasOnlyRead(given) ? { ...found.session, cookie: given.cookie } : given
    // Unlike a put, a renewal cannot overwrite a change on another node.
    if (contentOf(found.session) === contentOf(session)) {
      if (sessions.needsRenewal(session, found.lifetime)) await sessions.renew(id, session, found.lifetime)
      return
    }
    // Other saves succeeded during this call. The result is the same as if one of them had overwritten this one.
    if (attempts === SAVE_ATTEMPTS_MAX) return
    const isSaved = await sessions.save(id, session, found.lifetime.version)
    if (isSaved) return
  }
}

async function regenerate(sessions: StoredSessions, id: string, expected: string, session: Session): Promise<void> {
  let found = await sessions.find(id)
  for (let attempts = 0; attempts < REGENERATION_ATTEMPTS_MAX; attempts++) {
    if (found.kind !== 'live' || !hasGeneration(found.session, id, expected)) throw sessionGone()
    const former = found.session
    await sessions.save(id, session, found.lifetime.version)
    found = await sessions.find(id)
    const hasWon = found.kind === 'live' && generationOf(found.session) === generationOf(session)
    if (hasWon) return sessions.markReplaced(id, former)
  }
  throw new HearsayError(
    'ERR_VERSION_CHANGED',
    'the session was not regenerated, because other requests kept changing it',
  )
}

/** After an earlier save of the same request, `isModified` misses the changes that were made while that save ran. */
function wasOnlyRead(session: Session & { isModified?(): boolean; isSaved?(): boolean }): boolean {
  return session.isSaved?.() === false && session.isModified?.() === false
}

function hasGeneration(session: Session, id: string, generation: string): boolean {
  return (generationOf(session) ?? id) === generation
}

/** The session as JSON, without the times that change with every request. */
function contentOf(session: Session): string {
  const cookie: Session['cookie'] = JSON.parse(JSON.stringify(session.cookie))
  return JSON.stringify({
    ...session,
    cookie: { ...cookie, expires: Boolean(cookie.expires), originalExpires: undefined },
  })
}

/** Fastify recognizes this code, and clears the cookie instead of failing the request. */
function sessionGone(): Error {
  return Object.assign(new Error('the session has expired, or was destroyed or regenerated'), { code: 'ENOENT' })
}
