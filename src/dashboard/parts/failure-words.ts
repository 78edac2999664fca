/** Words an error for the user of the page. The messages of some errors name requests that the user has never made. */

import type { ErrorCode, HearsayError } from '../../core/errors.ts'

const NO_ANSWER = 'the node is not responding'
const REASONS: Partial<Record<ErrorCode, string>> = {
  ERR_NOT_ALLOWED: 'your token does not allow it',
  ERR_TIMEOUT: NO_ANSWER,
  ERR_UNREACHABLE: NO_ANSWER,
  ERR_VERSION_CHANGED: 'another client has changed it',
}

/** `doing`: what the user did, such as `save this key`. */
export function failureWords(doing: string, { code, message, maybeApplied }: HearsayError): string {
  const reason = (REASONS[code] ?? message).replace(/\.$/, '')
  return `Could not ${doing}: ${reason}.${maybeApplied ? ' The change may have been made all the same.' : ''}`
}
