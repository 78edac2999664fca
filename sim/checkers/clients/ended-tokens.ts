/** I27: an expired token authorizes no write. Expiry is determined by the node's clock. */

import { Violation } from '../../history/violation.ts'
import type { Checker } from '../../oracle/checker.ts'

export function endedTokens(): Checker {
  const checker: Checker = {
    id: 'I27',
    rule: 'a node takes no write of a client whose token has ended or belongs to a dropped secret',
    handles: { inputs: ['write'] },
    stepped({ name, tokenEndMs, clock }) {
      const wallMs = clock.wallMs()
      if (tokenEndMs === undefined || wallMs < tokenEndMs) return
      throw new Violation(
        checker,
        `${name} takes a write of a client ${Math.round(wallMs - tokenEndMs)} ms after the end of its token`,
      )
    },
  }
  return checker
}
