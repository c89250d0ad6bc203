/**
 * The limit of lines for each capability. `npm run size` prints the sizes, and `size.test.ts` fails if one exceeds its limit.
 * A commit that raises a limit says what the user gains. Lower a limit when its code shrinks.
 */
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** A file counts for the first row that has the start of its path. */
const capabilities: readonly (readonly [name: string, limit: number, ...paths: string[]])[] = [
  ['readers of histories', 7341, 'checker/formats/{recorded,text,guess,plain-,etcd-}'],
  ['checker', 26541, 'checker'],
  ['audit of traces', 1566, 'cluster/raft-kv/audit', 'controller/commands/recorded/audit'],
  ['built-in store', 7477, 'cluster/{,systems/}raft-kv', 'controller/commands/built-in-store'],
  ['third-party systems', 2599, 'cluster/systems'],
  ['messages and their audit', 10879, 'cluster/messages'],
  ['host of libraries', 562, 'cluster/runtimes/raft-host', 'controller/commands/setup/init-host'],
  ['fingerprints, kept code', 1097, 'cluster/runtimes/code', 'controller/run/{code-,edited-,simulate/{kept,old}-code}'],
  ['starts, guard of the project', 3752, 'cluster/{definitions/{project,shell-},runtimes/third-party/own-data}'],
  [
    'check-system, probes, advice',
    3500,
    'controller/{commands/check-system,campaign/first-anomaly,run/{probe,payload-,simulate/{payload-,prob,trial}}}',
    'cluster/definitions/clients/{trial,advice,yaml-advice,raw-responses}',
  ],
  ['definitions', 6294, 'cluster/definitions', 'controller/commands/setup'],
  ['simulation of Node.js', 10557, 'cluster/runtimes/{nodejs,sim}', 'controller/run/simulate'],
  ['real processes', 12891, 'cluster/{machine,runtimes}'],
  ['planner', 7509, 'controller/planning'],
  ['worker', 410, 'controller/{campaign/distributed,commands/run/worker}'],
  ['campaigns, test', 6833, 'controller/{campaign,run/parallel,commands/{run,test},library/test}'],
  [
    'verify, ledger, bisection',
    3640,
    'controller/{,commands/}investigate/{verify,ledger,bisect,save}',
    'controller/{commands/store-findings,library/verify}',
  ],
  ['shrink, replay', 3268, 'controller/{,commands/}investigate'],
  ['faults, workloads, session, judge', 19657, 'nemesis', 'workloads', 'controller/run'],
  ['findings, stored runs', 7315, 'results/{findings,store,catalog}', 'controller/commands/results'],
  ['analysis, reports', 18071, 'results'],
  ['shared code', 7277, 'cluster', 'controller', 'index'],
]

export interface Size {
  readonly name: string
  readonly lines: number
  readonly limit: number
}

const source = /\.(ts|tsx|mts|js|mjs|css)$/
const ignored = ['**/{node_modules,dist,tests,fixtures}', '**/*.{test,suite,fixture}.ts', 'results/{runs,campaigns}']

/** Counts all lines of the product's source, also blank ones and comments. Tests and their fixtures do not count. */
export function sizesIn(checkout: string): Size[] {
  const counted = new Set<string>()
  const linesOf = (file: string): number => readFileSync(join(checkout, file), 'utf8').split('\n').length - 1
  return capabilities.map(([name, limit, ...paths]) => {
    const patterns = paths.flatMap((path) => [`${path}*`, `${path}*/**`])
    const all = globSync(patterns, { cwd: checkout, exclude: ignored })
    const files = all.filter((file) => source.test(file) && !counted.has(file))
    for (const file of files) counted.add(file)
    return { name, lines: files.reduce((sum, file) => sum + linesOf(file), 0), limit }
  })
}

if (import.meta.main) {
  const sizes = sizesIn(process.argv[2] ?? join(import.meta.dirname, '..'))
  console.table(sizes)
  console.log(`${sizes.reduce((sum, { lines }) => sum + lines, 0)} lines in all`)
}
