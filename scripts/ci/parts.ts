/** Says for each test file which part of `.ci/run --all` it belongs to, how it is scheduled, and whether the gate runs it. */
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/**
 * The projects of `vitest.config.ts`. They run one after another, so that no real cluster competes with a test that
 * computes.
 *
 * - `computing`: uses the processor all the time, and starts no cluster that must respond promptly.
 * - `guests`: the same, with the simulation of Node.js loaded.
 * - `clusters`: starts real nodes, and mostly waits for them.
 * - `journeys`: follows the manual as an ordinary user.
 * - `journeys-alone`: the same, with commands that use all cores.
 */
export type Project = 'computing' | 'guests' | 'clusters' | 'journeys' | 'journeys-alone'

export interface TestFile {
  /** Relative to the root of the clone. */
  readonly path: string
  /** Absent if `.ci/run --all` does not start the file itself. */
  readonly part: string | undefined
  readonly project: Project
}

type Row = readonly [part: string | undefined, project: Project, ...patterns: string[]]

const root = join(import.meta.dirname, '../..')
const ignored = ['**/{node_modules,dist}', 'results/{runs,campaigns}', 'examples']
const journeys = 'controller/tests/journeys'

/** A file belongs to the first row that matches it. Each pattern here and below lacks the ending `.test.ts`. */
const rows: readonly Row[] = [
  // `.ci/run --all` runs the tests of `npm test` with their parts, and with all their cases.
  [undefined, 'journeys-alone', `${journeys}/npm-test.real`],
  // The journey `namespaces` runs these files, as an ordinary user.
  [undefined, 'clusters', ...namespaceFiles().map((path) => path.replace('.test.ts', ''))],
  ['checker', 'computing', 'checker/**/*', 'scripts/bench/main.real'],
  ['calibration', 'guests', 'calibration/**/*.guest'],
  ['simulation', 'guests', '**/*.guest'],
  ['simulation', 'computing', 'cluster/runtimes/nodejs/**/*', 'controller/run/simulate/*'],
  ['systems', 'clusters', 'calibration/{calibration,known-bugs}.real', 'workloads/built-in/systems.real'],
  ['clusters', 'clusters', 'calibration/{outcomes,disk-reports/bugs,payloads/fragile/store}.real'],
  ['calibration', 'computing', 'calibration/**/*'],
  ['reports', 'computing', 'results/**/*'],
  ['units', 'computing', '**/!(*.real)', 'cluster/definitions/project/**/*'],
  [
    'commands',
    'computing',
    'controller/campaign/{early-failure,postponed,work/failed-runs}.real',
    'controller/commands/{cli,loaded-modules,platforms,released,stored-data,check-system/simulation,test/screen}.real',
    'controller/commands/investigate/{bisect,newest-failure,replay-edits,shrink,verify}.real',
    'controller/commands/{results,setup}/*.real',
    'controller/investigate/verify/*.real',
    'controller/run/{judge/examples,parallel/do-runs}.real',
  ],
  ['namespaces', 'journeys-alone', `${journeys}/namespaces.real`],
  ['journeys', 'journeys-alone', `${journeys}/{readme-loop,campaign,workflow,real-processes,go}.real`],
  ['journeys', 'journeys', `${journeys}/*`],
  ['clusters', 'clusters', '**/*'],
]

/** The real tests of `npm test`: the command line, one cluster of each runtime, and the data of all releases. */
const quickReal = ['controller/commands/{cli,released}.real', 'controller/tests/conformance/runtimes.real']

/** The files whose tests the gate runs, unless they have the tag `long`. The machine's load must not decide a result. */
const gate = [
  // The README's test command with only Node.js, and its loop from the packed package.
  `${journeys}/npm-test.real`,
  `${journeys}/readme-loop.real`,
  // The checker's properties.
  'checker/**/!(*.real)',
  // Secrets.
  '**/*secrets{,.real}',
  'cluster/definitions/project/scripts/last-command.real',
  'cluster/runtimes/last-words',
  'controller/run/simulate/kept-code/excerpts',
  'controller/run/simulate/old-code.real',
  'controller/tests/end-to-end/crashes.real',
  'results/store/clean',
  // Both promises.
  'controller/commands/released.real',
  'controller/commands/stored-data.real',
  'controller/tests/end-to-end/upgrade.real',
  'controller/**/pinned',
  'results/store/**/!(*.real)',
  // One short real run for each runtime, and for each outcome.
  'controller/tests/conformance/runtimes.real',
  'calibration/outcomes.real',
  // One planted bug in the simulation of Go.
  'calibration/go/store.real',
]

export const partNames: readonly string[] = [...new Set(rows.flatMap(([part]) => part ?? []))]

export function testFiles(): TestFile[] {
  const files = new Map<string, TestFile>()
  for (const [part, project, ...patterns] of rows) {
    for (const path of filesMatching(patterns)) files.getOrInsert(path, { path, part, project })
  }
  return [...files.values()]
}

/** The files of `npm test`, which leaves out their tests with the tags `slow` and `long`. */
export function quickFiles(): string[] {
  return filesMatching(['**/!(*.real)', ...quickReal])
}

/**
 * The files of the gate. `npm test` has run the untagged tests of some, so only their `slow` tests remain. Files that
 * draw more cases in CI, or read recorded histories, run whole.
 */
export function gateFiles(): { readonly whole: string[]; readonly slow: string[] } {
  const quick = new Set(quickFiles())
  const isWhole = (path: string): boolean =>
    !quick.has(path) || imports(path, 'case-count.ts') || imports(path, 'recorded-data.ts')
  const { whole = [], slow = [] } = Object.groupBy(filesMatching(gate), (path) => (isWhole(path) ? 'whole' : 'slow'))
  return { whole, slow }
}

/** The tests that make namespaces. The kernel allows root more, so they must pass as an ordinary user. */
export function namespaceFiles(): string[] {
  const all = filesMatching(['{cluster,controller}/**/*.real'])
  return all.filter((path) => !path.startsWith(journeys) && imports(path, 'namespaces.fixture.ts'))
}

function imports(path: string, file: string): boolean {
  return readFileSync(join(root, path), 'utf8').includes(`/${file}'`)
}

/** Throws if a pattern matches no file, so that a renamed test cannot leave the gate unnoticed. */
function filesMatching(patterns: readonly string[]): string[] {
  const found = patterns.flatMap((pattern) => {
    const matching = globSync(`${pattern}.test.ts`, { cwd: root, exclude: ignored })
    if (matching.length === 0) throw new Error(`no test file matches ${pattern} in scripts/ci/parts.ts`)
    return matching
  })
  return [...new Set(found)]
}
