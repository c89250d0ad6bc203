/**
 * The limit of lines for each capability. `npm run size` prints the sizes, and `size.test.ts` fails if one exceeds its limit.
 * A limit is set about 3 % above the size, so that a fix or an assertion fits. A commit that raises a limit says what the
 * user gains. Lower a limit when its code shrinks.
 */
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseSync } from 'vite'

/** A file counts for the first row that has the start of its path. */
const capabilities: readonly (readonly [name: string, limit: number, ...paths: string[]])[] = [
  ['readers of histories', 6150, 'checker/formats/{recorded,text,guess,plain-,etcd-}'],
  ['checker', 21650, 'checker'],
  ['audit of traces', 1290, 'cluster/raft-kv/audit', 'controller/commands/recorded/audit'],
  ['built-in store', 6050, 'cluster/{,systems/}raft-kv', 'controller/commands/built-in-store'],
  ['third-party systems', 2240, 'cluster/systems'],
  ['messages and their audit', 8820, 'cluster/messages'],
  ['host of libraries', 420, 'cluster/runtimes/raft-host', 'controller/commands/setup/init-host'],
  ['fingerprints, kept code', 900, 'cluster/runtimes/code', 'controller/run/{code-,edited-,simulate/{kept,old}-code}'],
  [
    'starts, guard of the project',
    3280,
    'cluster/{definitions/{project,shell-},machine/confinement,runtimes/third-party/node-writes}',
  ],
  [
    'check-system, probes, advice',
    2880,
    'controller/{commands/check-system,campaign/first-anomaly,run/{probe,payload-,simulate/{payload-,prob,trial}}}',
    'cluster/definitions/clients/{trial,advice,yaml-advice,raw-responses}',
  ],
  ['definitions', 5200, 'cluster/definitions', 'controller/commands/setup'],
  ['simulation of Go', 2050, 'cluster/runtimes/nodejs/go'],
  ['simulation of Node.js', 9550, 'cluster/runtimes/{nodejs,sim}', 'controller/run/simulate'],
  ['real processes', 11200, 'cluster/{machine,runtimes}'],
  ['planner', 6950, 'controller/planning', 'nemesis/scenarios'],
  ['worker', 350, 'controller/{campaign/distributed,commands/run/worker}'],
  ['campaigns, test', 6500, 'controller/{campaign,run/parallel,commands/{run,test},library/test}'],
  [
    'verify, ledger, bisection',
    3130,
    'controller/{,commands/}investigate/{verify,ledger,bisect,save}',
    'controller/{commands/store-findings,library/verify}',
  ],
  ['shrink, replay', 2830, 'controller/{,commands/}investigate'],
  ['faults, workloads, session, judge', 16570, 'nemesis', 'workloads', 'controller/run'],
  ['findings, stored runs', 5790, 'results/{findings,store,catalog}', 'controller/commands/results'],
  ['analysis, reports', 16440, 'results'],
  ['shared code', 5430, 'cluster', 'controller', 'index'],
]

export interface Size {
  readonly name: string
  readonly lines: number
  readonly limit: number
}

const source = /\.(ts|tsx|mts|js|mjs|css)$/
const ignored = ['**/{node_modules,dist,tests,fixtures}', '**/*.{test,suite,fixture}.ts', 'results/{runs,campaigns}']

/** Counts the lines of code in the product's source. Comments, blank lines, tests and their fixtures do not count. */
export function sizesIn(checkout: string): Size[] {
  const counted = new Set<string>()
  return capabilities.map(([name, limit, ...paths]) => {
    const patterns = paths.flatMap((path) => [`${path}*`, `${path}*/**`])
    const all = globSync(patterns, { cwd: checkout, exclude: ignored })
    const files = all.filter((file) => source.test(file) && !counted.has(file))
    for (const file of files) counted.add(file)
    return { name, lines: files.reduce((sum, file) => sum + linesOfCode(join(checkout, file)), 0), limit }
  })
}

function linesOfCode(file: string): number {
  const text = readFileSync(file, 'utf8')
  const code = file.endsWith('.css') ? text.replaceAll(/\/\*.*?\*\//gs, '') : withoutComments(file, text)
  return code.split('\n').filter((line) => line.trim() !== '').length
}

/** Only a parser can tell a comment from the same characters in a string or a regular expression. */
function withoutComments(file: string, text: string): string {
  const { comments } = parseSync(file, text)
  const starts = [0, ...comments.map(({ end }) => end)]
  return starts.map((start, at) => text.slice(start, comments[at]?.start)).join('')
}

if (import.meta.main) {
  const sizes = sizesIn(process.argv[2] ?? join(import.meta.dirname, '..'))
  console.table(sizes)
  console.log(`${sizes.reduce((sum, { lines }) => sum + lines, 0)} lines in all`)
}
