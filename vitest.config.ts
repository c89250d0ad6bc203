import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { defineConfig } from 'vitest/config'
import { BaseSequencer, type TestSpecification } from 'vitest/node'
import { guestFlags } from './cluster/runtimes/nodejs/guest/flags.ts'
import { FailuresReporter, summaryReporter } from './scripts/summary-reporter.ts'

/**
 * The real tests that start no nodes. They use the processor heavily, so they run with the tests in memory. All other
 * real tests need prompt responses from their nodes, and run afterwards.
 */
const withoutNodes = [
  '{checker,results,scripts/bench}/**/*.real.test.ts',
  'cluster/definitions/project/**/*.real.test.ts',
  'controller/run/simulate/*.real.test.ts',
  'controller/commands/**/{cli,platforms,runs,shrink,verify}.real.test.ts',
  'controller/investigate/verify/{edits,many-bugs}.real.test.ts',
  'calibration/{simulated,situations}.real.test.ts',
  'calibration/progress/*.real.test.ts',
]

/** The tests that simulate Node.js programs in their own process. */
const guests = '**/*.guest.test.ts'

/** These follow the manual as a user does. */
const journeys = 'controller/tests/journeys/*.test.ts'

/** The commands of these journeys search within time limits, so they need all cores, and would starve other nodes. */
const loops = 'controller/tests/journeys/{readme-loop,guide,workflow,real-processes}.real.test.ts'

/** These need no other program, so CI runs them while it installs packages. */
const checker = 'checker/**/!(*.real).test.ts'

/** The only real tests of `npm test`: the command line, one cluster of each runtime, and the data of all releases. */
const quickReal = [
  'controller/commands/{cli,released}.real.test.ts',
  'controller/tests/conformance/runtimes.real.test.ts',
]

const ignored = ['**/node_modules/**', 'results/runs/**', 'examples/**']

/** Without a cache of durations, vitest starts the smallest files last. These take longest, in this order. */
const longest = [
  'workflow',
  'clone',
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
    { name: 'slow', description: '`npm test` skips it, and `.ci/run` runs it.' },
    { name: 'long', description: '`npm test` skips it, and only `.ci/run --all` runs it.' },
  ],
  setupFiles: ['scripts/seed-properties.ts'],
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

/** CI runs these tests at a low priority beside the clusters, where they can take several times as long. */
const computing = { ...common, sequence: { groupOrder: 0 }, testTimeout: 600_000, hookTimeout: 600_000 }

const journey = { ...common, testTimeout: 2_400_000, globalSetup: 'controller/tests/journeys/fixtures/setup.ts' }

const guestProject = {
  ...computing,
  name: 'guests',
  include: [guests],
  exclude: ignored,
  execArgv: [...guestFlags, '--no-warnings'],
}

const quickProjects = [
  { ...computing, name: 'quick', include: ['**/!(*.real).test.ts', ...quickReal], exclude: [...ignored, guests] },
  guestProject,
]

const allProjects = [
  { ...computing, name: 'checker', include: [checker], exclude: ignored },
  {
    ...computing,
    name: 'others',
    include: ['**/!(*.real).test.ts', ...withoutNodes],
    exclude: [...ignored, checker, guests],
  },
  guestProject,
  {
    ...common,
    name: 'clusters',
    // These tests mostly wait, so more of them run at once than there are cores.
    maxWorkers: 3,
    maxConcurrency: 3,
    sequence: { groupOrder: 1 },
    include: ['**/*.real.test.ts'],
    exclude: [...ignored, ...withoutNodes, journeys],
  },
  { ...journey, name: 'journeys', maxWorkers: 3, sequence: { groupOrder: 2 }, include: [journeys], exclude: [loops] },
  { ...journey, name: 'journeys-alone', maxWorkers: 1, sequence: { groupOrder: 3 }, include: [loops] },
]

export default defineConfig(({ mode }) => ({
  test: {
    reporters: [new FailuresReporter(), summaryReporter(ignored)],
    silent: 'passed-only',
    sequence: { sequencer: LongestFirst },
    projects: (mode === 'quick' ? quickProjects : allProjects).map((test) => ({ test })),
  },
}))
