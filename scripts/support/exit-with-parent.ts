/** Preloaded into programs that must end with the tool that has started them, such as nodes of earlier releases. */

import { followParent } from '../../src/local/parent-link.ts'

followParent(undefined)
