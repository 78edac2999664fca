/** The `expect` of vitest for browser pages. There the store suite imports this file instead of vitest. */

import { chai, JestAsymmetricMatchers, JestChaiExpect, JestExtend } from '@vitest/expect'

chai.use(JestExtend)
chai.use(JestChaiExpect)
chai.use(JestAsymmetricMatchers)

export const expect: unknown = chai.expect

/** Does nothing, because a page runs each test by name instead of registering it. */
export function test(): void {}
