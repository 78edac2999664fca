/**
 * `npm test` runs the project `quick`; CI also runs the files named `*.slow.test.ts`.
 *
 * Three files run at a time, since some of them wait. Files share processes: V8 compiles the code once, which
 * halves the time. They import the compiled code in `dist`, which the setup brings up to date; Node.js loads it faster
 * than vitest transforms the sources. A file that replaces modules needs a process of its own, and the sources. The
 * limits are there to end a test that hangs.
 */

import { dirname, resolve, sep } from 'node:path'
import { defineConfig, type Plugin } from 'vitest/config'
import { BaseSequencer, type TestSpecification } from 'vitest/node'
import { TEST_TIMEOUT_MS } from './test/support/depth.ts'
import { PATIENCE_MS } from './test/support/patience.ts'
import { QuietReporter } from './test/support/quiet-reporter.ts'

const ALL = 'test/**/*.test.ts'
const SLOW = 'test/**/*.slow.test.ts'
const REPLACING_MODULES = 'test/platform/full-folder.slow.test.ts'
/** Some builds of Node.js 26 lack Temporal, such as the one that CI uses as the oldest release. */
const UNRUNNABLE = 'Temporal' in globalThis ? [] : ['test/client/durations.test.ts']
const LIKE_MACOS = new URL('test/support/other-system.js?darwin', import.meta.url)
/** These files take longest, in the order in which they begin: those that wait beside those that compute. */
const LONG = [
  'deploy/deploy',
  'scripts/bench',
  'cli/demo',
  'scenarios/cut',
  'budget/greedy-clients',
  'local/local-cluster',
  'sim/program/sites',
  'scenarios/browser',
  'package',
  'client/call-table',
  'dashboard/dashboard',
  'scenarios/quorum-failover',
  'scripts/examples',
]

/** Long files begin early, so that no core is idle while the last of them runs. */
class LongFilesFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rankOf = ({ moduleId, project }: TestSpecification): number => {
      if (project.name === 'isolated') return -1
      if (project.name === 'quick') return LONG.length + 1
      const place = LONG.findIndex((name) => moduleId.endsWith(`/test/${name}.slow.test.ts`))
      return place === -1 ? LONG.length : place
    }
    return (await super.sort(files)).sort((a, b) => rankOf(a) - rankOf(b))
  }
}

/** Vite identifies modules by paths with forward slashes, on Windows too. */
const withSlashes = (path: string): string => path.replaceAll(sep, '/')
const ROOT = `${withSlashes(import.meta.dirname)}/`
const PACKAGE_ENTRIES: Readonly<Record<string, string>> = {
  hearsay: 'src/index.ts',
  'hearsay/client': 'src/client/index.ts',
  'hearsay/sim': 'sim/index.ts',
}

/** Tests that import a source file get its compiled form. */
const compiledSources: Plugin = {
  name: 'compiled-sources',
  enforce: 'pre',
  resolveId(id, importer) {
    const entry = PACKAGE_ENTRIES[id]
    if (entry === undefined && (importer === undefined || !/^\..*\.ts$/.test(id))) return null
    const path = withSlashes(resolve(ROOT, entry ?? resolve(dirname(importer ?? ''), id))).slice(ROOT.length)
    return /^(src|sim|scripts)\//.test(path) ? `${ROOT}dist/${path.replace(/\.ts$/, '.js')}` : null
  },
}

export default defineConfig({
  test: {
    globalSetup: 'test/support/program-setup.ts',
    setupFiles: 'test/support/own-ports.ts',
    reporters: [new QuietReporter()],
    testTimeout: TEST_TIMEOUT_MS,
    hookTimeout: 180_000,
    expect: { poll: { timeout: PATIENCE_MS, interval: 10 } },
    maxWorkers: 3,
    maxConcurrency: 8,
    // Otherwise the start of a concurrent test would erase the calls that the mocks of the others have recorded.
    clearMocks: false,
    // Most code runs for a few seconds only, so V8 saves more time when it compiles less than it loses by slower code.
    // A larger young generation saves collections.
    execArgv: [
      '--max-inlined-bytecode-size-cumulative=100',
      '--max-inlined-bytecode-size=60',
      '--min-semi-space-size=16',
    ],
    // Only the tests and their child processes get the imitation, because vite needs the native code for this machine.
    env: process.env.TEST_SYSTEM === 'macos' ? { NODE_OPTIONS: `--import=${LIKE_MACOS}` } : {},
    server: { deps: { external: [/\/dist\/(src|sim|scripts)\//] } },
    sequence: { sequencer: LongFilesFirst },
    projects: [
      {
        extends: true,
        plugins: [compiledSources],
        test: { isolate: false, name: 'quick', include: [ALL], exclude: [SLOW, ...UNRUNNABLE] },
      },
      {
        extends: true,
        plugins: [compiledSources],
        test: { isolate: false, name: 'slow', include: [SLOW], exclude: [REPLACING_MODULES] },
      },
      { extends: true, test: { name: 'isolated', include: [REPLACING_MODULES] } },
    ],
  },
})
