/** The entry point of the bundle for browser tests of offline devices. */

export { connect } from '../../src/client/index.browser.ts'
export { offline } from '../../src/offline/browser/index.ts'
