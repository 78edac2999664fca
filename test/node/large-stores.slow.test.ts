/** The laws of a store that need several pages of data, on an embedded node. */

import { embeddedStore } from '../../src/node/embedded-store.ts'
import { StandaloneHost } from '../support/standalone-host.ts'
import { storeSuite } from '../support/store-suite.ts'

storeSuite(
  async (codec) => embeddedStore(new StandaloneHost(), codec, async () => {}),
  ({ isLarge }) => isLarge,
)
