import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { defineConfig } from 'vitest/config'
import { BaseSequencer, type TestSpecification } from 'vitest/node'
import { guestFlags } from './cluster/runtimes/nodejs/guest/flags.ts'
import { type Project, quickFiles, testFiles } from './scripts/ci/parts.ts'
import { FailuresReporter, summaryReporter } from './scripts/ci/reporter.ts'

/** Without a cache of durations, vitest starts the smallest files last. These take longest, in this order. */
const longest = [
  'workflow',
  'real-processes',
  'calibration',
  'running-cluster',
  'secrets',
  'replay',
  'conformance',
  'simulated',
]

class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification): number => {
      const at = longest.indexOf(basename(moduleId, '.real.test.ts'))
      return at === -1 ? longest.length : at
    }
    return (await super.sort(files)).toSorted((a, b) => rank(a) - rank(b))
  }
}

const common = {
  // Node.js loads the modules itself, as it does for users. Calls between modules are then faster than through Vite, and
  // the guests' tests get the instances that Node.js has preloaded.
  experimental: { viteModuleRunner: false, nodeLoader: false },
  tags: [
    { name: 'slow', description: '`npm test` skips it. `.ci/run` runs it if its file is in the gate.' },
    { name: 'long', description: '`npm test` skips it, and only `.ci/run --all` runs it.' },
  ],
  setupFiles: ['scripts/test-setup.ts'],
  testTimeout: 120_000,
  // Some hooks start a browser.
  hookTimeout: 120_000,
  // A page may load slowly on a busy machine.
  expect: { poll: { timeout: 30_000 } },
  // The default leaves one of two cores idle.
  maxWorkers: '100%',
  // Files share what they load; each cleans up after itself.
  isolate: false,
  env: {
    // Commands colour their output where `CI` is set, even into a pipe.
    NO_COLOR: '1',
    // A journey runs these tests too, whose commands must not all inherit its draws.
    FAULTLINE_TEST_DRAWS: '',
    // The processes and threads that tests start share compiled code, which halves their start-up time.
    NODE_COMPILE_CACHE: join(tmpdir(), 'faultline-test-compile-cache'),
    XDG_CACHE_HOME: join(tmpdir(), `faultline-test-cache-${process.getuid?.()}`),
  },
}

/** A busy machine must not fail a test that only computes. */
const computing = { ...common, sequence: { groupOrder: 0 }, testTimeout: 600_000, hookTimeout: 600_000 }

const journey = { ...common, testTimeout: 2_400_000, globalSetup: 'controller/tests/journeys/fixtures/setup.ts' }

const settings = {
  computing,
  guests: { ...computing, execArgv: [...guestFlags, '--no-warnings'] },
  // These tests mostly wait, so more of them run at once than there are cores.
  clusters: { ...common, maxWorkers: 3, maxConcurrency: 3, sequence: { groupOrder: 1 } },
  journeys: { ...journey, maxWorkers: 3, sequence: { groupOrder: 2 } },
  'journeys-alone': { ...journey, maxWorkers: 1, sequence: { groupOrder: 3 } },
} satisfies Record<Project, object>

export default defineConfig(({ mode }) => {
  const all = testFiles()
  const quick = new Set(quickFiles())
  const files = mode === 'quick' ? all.filter(({ path }) => quick.has(path)) : all
  // The few real tests of `npm test` are short, and wait for conditions, so they need no separate turn.
  const byProject = Map.groupBy(files, ({ project }) =>
    mode === 'quick' && project === 'clusters' ? 'computing' : project,
  )
  return {
    test: {
      reporters: [new FailuresReporter(), summaryReporter(all.length)],
      silent: 'passed-only',
      sequence: { sequencer: LongestFirst },
      projects: Array.from(byProject, ([name, own]) => ({
        test: { ...settings[name], name, include: own.map(({ path }) => path) },
      })),
    },
  }
})
