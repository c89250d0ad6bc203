/** @module-tag slow */
import { cpSync, globSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { execaSync } from 'execa'
import { afterAll, beforeAll, expect, test } from 'vitest'

/** Tests of our linter rules: code that breaks a rule must fail, and the corrected code must pass. */
const root = new URL('../..', import.meta.url).pathname
const generated = ['**/{node_modules,dist,.cache}', 'results/{runs,campaigns}']
let dir: string

beforeAll(() => {
  dir = mkdtempSync(join(tmpdir(), 'faultline-lint-'))
  for (const file of ['biome.json', 'scripts/folder-order.grit', 'scripts/no-sentence-parsing.grit'])
    cpSync(join(root, file), join(dir, file))
})
afterAll(() => rmSync(dir, { recursive: true, force: true }))

const imports = (path: string): string => `import { thing } from '${path}'\n\nexport const other = thing\n`

const forbidden = [
  ['checker/a.ts', '../cluster/base/random.ts'],
  ['checker/models/a.ts', '../../workloads/op.ts'],
  ['cluster/a.ts', 'porcupine-ts'],
  ['cluster/raft-kv/raft/a.ts', '../../checker/api/index.ts'],
  ['cluster/raft-kv/raft/b.ts', '../../workloads/op.ts'],
  ['cluster/b.ts', '../controller/run.ts'],
  ['cluster/runtimes/local/a.test.ts', '../raft-kv/raft/message.ts'],
  ['cluster/systems/a.ts', '../raft-kv/node/programs.ts'],
  ['workloads/a.ts', '../nemesis/plan.ts'],
  ['workloads/b.ts', '../checker/api/index.ts'],
  ['workloads/built-in/a.ts', '../../cluster/random.ts'],
  ['workloads/built-in/b.ts', '../checking/batches.ts'],
  ['nemesis/a.ts', '../results/store.ts'],
  ['nemesis/b.ts', '../controller/run.ts'],
  ['nemesis/c.ts', '../cluster/raft-kv/node/options.ts'],
  ['results/html/run/a.ts', '../../controller/run.ts'],
  ['controller/campaign/a.ts', '../../cluster/raft-kv/index.ts'],
  ['controller/planning/a.ts', '../../cluster/systems/raft-kv.ts'],
  ['results/analysis/coverage/a.ts', '../../cluster/systems/etcd.ts'],
  ['cluster/runtimes/sim/a.test.ts', '../../raft-kv/raft/message.ts'],
  ['controller/run/a.ts', '../../cluster/raft-kv/bugs/index.ts'],
] as const

const allowed = [
  ['checker/models/good.ts', '../base/operation.ts'],
  ['cluster/raft-kv/sim/good.ts', '../raft-kv/raft/message.ts'],
  ['cluster/systems/raft-kv.ts', '../raft-kv/audit/audit.ts'],
  ['controller/commands/built-in-store/zoo.ts', '../../cluster/raft-kv/index.ts'],
  ['controller/planning/good.ts', '../../cluster/systems/index.ts'],
  ['cluster/raft-kv/raft/good.ts', '../random.ts'],
  ['workloads/good-cluster.ts', '../cluster/base/random.ts'],
  ['workloads/good-checker.ts', 'porcupine-ts/formats'],
  ['workloads/built-in/good.ts', '../definition/api.ts'],
  ['nemesis/good.ts', '../workloads/op.ts'],
  ['results/html/run/good.ts', '../../nemesis/plan.ts'],
  ['controller/commands/good.ts', '../../results/store.ts'],
] as const

const floating = `export async function later(): Promise<number> {
  return await Promise.resolve(1)
}

export function now(): void {
  later()
}
`

test('an import against the order of the folders or past the door of our Raft store is an error, and no other is', () => {
  const broken = lint([...forbidden, ...allowed].map(([file, path]) => [file, imports(path)]))
  expect(broken).toEqual(new Set(forbidden.map(([file]) => `${file} lint/style/noRestrictedImports`)))
})

test.each(['checker', 'cluster', 'results', 'controller'])(
  'the sub-folders of %s import each other in the order of the architecture',
  (top) => {
    const page = readFileSync(join(root, 'ARCHITECTURE.md'), 'utf8')
    const order = Array.from(page.matchAll(new RegExp(`^\\| \`${top}/([\\w-]+)/\` \\|`, 'gm')), ([, name]) => name!)
    const sources = globSync(`${top}/**/*.ts`, { cwd: root, exclude: generated })
    const folders = readdirSync(join(root, top), { withFileTypes: true }).filter(
      (entry) => entry.isDirectory() && sources.some((file) => file.startsWith(`${top}/${entry.name}/`)),
    )
    expect(order.toSorted()).toEqual(folders.map(({ name }) => name).sort())
    expect(order.length).toBeLessThanOrEqual(8)
    const pairs = order.flatMap((from, at) => order.map((to, other) => ({ from, to, isForbidden: other > at })))
    const fileOf = ({ from, to }: (typeof pairs)[number]) => `${top}/${from}/deep/${to}.ts`
    const broken = lint(pairs.map((pair) => [fileOf(pair), imports(`../../${pair.to}/index.ts`)]))
    expect(broken).toEqual(new Set(pairs.flatMap((pair) => (pair.isForbidden ? `${fileOf(pair)} plugin` : []))))
  },
)

test('parsing a sentence is an error, except in tests and in the converters of old data', () => {
  const parsing = [
    "reason?.startsWith('dirty reads')",
    'anomaly.sentence.startsWith(name)',
    "error.message.toLowerCase().includes('timeout')",
    "/^Excluded/.test(row.advice ?? '')",
    'pattern.exec(note)',
    'title.match(/ with (.+)/)',
    "what.replace('the', 'a')",
    "cause.split(' because ')",
  ]
  const harmless = [
    "cause.split('\\n')",
    "why.replaceAll('\\n', ' and ')",
    'notes.includes(note)',
    "path.endsWith('.log')",
    'advice.mismatch(call)',
    'namesOf(cause).includes(name)',
  ]
  const fileOf = (path: string, call: string) => [path, `export const found = ${call}\n`] as const
  const refused = parsing.map((call, at) => fileOf(`${tops[at % tops.length]}/parsing-${at}.ts`, call))
  const broken = lint([
    ...refused,
    ...harmless.map((call, at) => fileOf(`results/harmless-${at}.ts`, call)),
    ...['results/store/migrations/words.ts', 'results/words.test.ts'].map((path) => fileOf(path, parsing[0]!)),
  ])
  expect(broken).toEqual(new Set(refused.map(([file]) => `${file} plugin`)))
})

test('a promise that is not awaited is an error', () => {
  const awaited = floating.replace('now(): void {\n  later()', 'now(): Promise<number> {\n  return later()')
  const broken = lint([
    ['controller/floating.ts', floating],
    ['controller/awaited.ts', awaited],
  ])
  expect(broken).toEqual(new Set(['controller/floating.ts lint/nursery/noFloatingPromises']))
})

test.each(['raft-kv', 'runtimes/sim'])('code in cluster/%s uses time and randomness only through Env', (folder) => {
  expect(leaks(`cluster/${folder}`)).toEqual([])
})

test.each(['workloads', 'nemesis', 'controller/planning/planner/draw'])(
  'code in %s uses time and randomness only through Env',
  (folder) => {
    expect(leaks(folder)).toEqual([])
  },
)

const tops = ['checker', 'cluster', 'controller', 'nemesis', 'results', 'workloads']

test('no module imports a package that `lazy-packages.ts` loads on demand', () => {
  const sources = tops.flatMap(filesIn).filter((file) => !file.includes('fixture'))
  const eager = /^import (?!type ).* from '(dns-packet|execa|undici|yaml)'/m
  expect(sources.filter((file) => eager.test(readFileSync(join(root, file), 'utf8')))).toEqual([])
})

test.each(tops)('no two folders of %s import each other', (top) => {
  const pairs = [...importsIn(top)].flatMap(([file, imported]) => imported.map((to) => [dirname(file), dirname(to)]))
  const known = new Set(pairs.map(([from, to]) => `${from} ${to}`))
  expect(pairs.filter(([from, to]) => from !== to && known.has(`${to} ${from}`))).toEqual([])
})

test.each([
  ['an import', 'values', imports('./a.ts')],
  ['an import of a type', 'types', "import type { Thing } from './a.ts'\n\nexport type Other = Thing\n"],
  ['an import on demand', 'lazy', "export const load = () => import('./a.ts')\n"],
])('a cycle that %s closes is an error', (_, folder, closing) => {
  const [first, second] = [`nemesis/${folder}/a.ts`, `nemesis/${folder}/b.ts`]
  const broken = lint([
    [first, imports('./b.ts')],
    [second, closing],
  ])
  expect(broken).toEqual(new Set([first, second].map((file) => `${file} lint/suspicious/noImportCycles`)))
})

function importsIn(top: string): Map<string, string[]> {
  const sources = filesIn(top).filter((file) => !file.endsWith('.fixture.ts'))
  return new Map(
    sources.map((file) => {
      const imported = readFileSync(join(root, file), 'utf8').matchAll(/ from '(\.[^']+)'/g)
      return [file, [...imported].map(([, path = '']) => join(dirname(file), path))]
    }),
  )
}

/** Checks files in a temporary project. Returns each file that breaks a rule, with the name of the rule. */
function lint(files: readonly (readonly [file: string, code: string])[]): Set<string> {
  for (const [file, code] of files) {
    mkdirSync(dirname(join(dir, file)), { recursive: true })
    writeFileSync(join(dir, file), code)
  }
  const paths = files.map(([file]) => file)
  const { stdout } = execaSync('biome', ['lint', '--vcs-enabled=false', '--reporter=json', ...paths], {
    cwd: dir,
    reject: false,
    preferLocal: true,
    localDir: root,
  })
  const report = JSON.parse(stdout) as { diagnostics: { category: string; location: { path: string } }[] }
  return new Set(report.diagnostics.map(({ category, location }) => `${location.path} ${category}`))
}

/** Returns the files in a folder that use time or randomness directly. */
function leaks(folder: string): string[] {
  const outside =
    /\b(Date\.now|Math\.random|setTimeout|setInterval|setImmediate|performance\.now|randomUUID|process\.hrtime)\b/
  return filesIn(folder).filter((file) => outside.test(readFileSync(join(root, file), 'utf8')))
}

/** All source files in a folder, without tests. */
function filesIn(folder: string): string[] {
  const exclude = [...generated, '**/*.{test,suite}.ts']
  return globSync(`${folder}/**/*.ts`, { cwd: root, exclude })
}
