/**
 * The step of CI that runs as an ordinary user, on a copy of the clone: the tests that make namespaces, and the commands
 * of the README. The kernel allows such a user less than root. `npm test` sees no optional program. Prints each problem,
 * and then exits with 1. With a share as its argument, it leaves out the `long` tests of the other shares.
 */
import { cpSync, globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import { delimiter, dirname, join, resolve } from 'node:path'
import type { JsonTestResults } from 'vitest/node'
import { $ } from 'zx'
import { whyNoNamespaces } from '../cluster/machine/namespaces.fixture.ts'
import { onBareMachine } from './bare-machine.ts'

const share = process.argv[2]
const isRoot = process.getuid?.() === 0
/** This id has no passwd entry, as in many containers. */
const id = 54321
const asUser = isRoot ? ['setpriv', `--reuid=${id}`, `--regid=${id}`, '--clear-groups'] : []

// Not in TMPDIR, which other users may be unable to enter.
const home = mkdtempSync('/tmp/faultline-user-')
const clone = join(home, 'faultline')
const env = {
  HOME: home,
  TMPDIR: join(home, 'tmp'),
  CI: 'true',
  NO_COLOR: '1',
  PATH: [process.env.PATH, join(home, 'bin')].join(delimiter),
  npm_config_offline: 'true',
  npm_config_update_notifier: 'false',
}
// Commands run side by side, so each prints its output when it has ended.
const sh = $({ cwd: clone, env, nothrow: true, quiet: true, timeout: '5m' })

await copyClone()
const problems = [...(await findProblems()), ...(await testWithOnlyNode())]
for (const problem of problems) console.log(`as an ordinary user: ${problem}`)
if (problems.length === 0) rmSync(home, { recursive: true, force: true })
else console.log(`the copy and its runs are kept in ${home}`)
process.exitCode = problems.length > 0 ? 1 : 0

async function copyClone(): Promise<void> {
  const leftOut = ['.git', '.cache', 'results/runs'].map((path) => resolve(path))
  cpSync(resolve(), clone, { recursive: true, verbatimSymlinks: true, filter: (path) => !leftOut.includes(path) })
  for (const folder of ['bin', 'tmp']) mkdirSync(join(home, folder))
  // The user falls back on these if Node.js and npm are installed in the home of root.
  symlinkSync(join(clone, 'node_modules/.bin/node'), join(home, 'bin/node'))
  if (process.env.npm_execpath !== undefined) {
    cpSync(dirname(dirname(process.env.npm_execpath)), join(home, 'npm'), { recursive: true })
    for (const name of ['npm', 'npx']) symlinkSync(join(home, `npm/bin/${name}-cli.js`), join(home, 'bin', name))
  }
  if (isRoot) await $`chown -hR ${id}:${id} ${home}`
}

async function findProblems(): Promise<string[]> {
  const allowsNamespaces = (await sh`${asUser} unshare -Urn true`).ok
  // Only root can install what is missing.
  const missing = isRoot ? undefined : whyNoNamespaces('etcd', 'iptables', 'ssh', 'sshd', 'strace')
  const excuse = allowsNamespaces ? missing : '`unshare -Urn true` fails'
  if (excuse !== undefined) console.log(`as an ordinary user, tests may be skipped and proxies may be used: ${excuse}`)
  const mayFallBack = excuse !== undefined
  return (await Promise.all([namespaceTests(mayFallBack), readmeCommands(mayFallBack)])).flat()
}

async function namespaceTests(maySkip: boolean): Promise<string[]> {
  const files = globSync('{cluster,controller}/**/*.test.ts').filter((file) =>
    readFileSync(file, 'utf8').includes('namespaces.fixture.ts'),
  )
  if (files.length === 0) return ['no test imports the fixture for namespaces']
  const report = join(home, 'tests.json')
  const failed = await run(
    'npx',
    'vitest',
    'run',
    '--reporter=default',
    '--reporter=json',
    `--outputFile=${report}`,
    ...(share === undefined ? [] : [`--tags-filter=!long||${share}`]),
    ...files,
  )
  if (failed.length > 0 || maySkip) return failed
  const { testResults }: JsonTestResults = JSON.parse(readFileSync(report, 'utf8'))
  const tests = testResults
    .flatMap(({ assertionResults }) => assertionResults)
    .filter(({ tags }) => share === undefined || !tags.includes('long') || tags.includes(share))
  return tests.filter(({ status }) => status !== 'passed').map(({ title }) => `this test was skipped: ${title}`)
}

async function readmeCommands(mayUseProxies: boolean): Promise<string[]> {
  const builtIn = await run('npm', 'start', '--', '--seed', '1')
  if (mayUseProxies && !(await sh`command -v etcd`).ok) return builtIn
  const root = join(home, 'etcd')
  const etcd = await run('npx', 'faultline', 'run', '--system', 'etcd', '--seed', '1', '--root', root)
  if (etcd.length > 0 || mayUseProxies) return [...builtIn, ...etcd]
  const [environment = ''] = globSync(join(root, '*/environment.json'))
  const { network } = JSON.parse(readFileSync(environment, 'utf8'))
  return network === 'each node has its own host, in Linux namespaces' ? builtIn : [...builtIn, `etcd: ${network}`]
}

async function testWithOnlyNode(): Promise<string[]> {
  const prefix = onBareMachine({ folder: join(home, 'bare'), nodeFolder: join(home, 'bin'), asUser })
  const { ok, stdall } = await sh`${prefix} npm test`
  console.log(`\n$ npm test    # as an ordinary user, with only Node.js\n${stdall}`)
  return ok ? [] : ['npm test failed on a machine that has only Node.js']
}

/** Runs a command as the user. Returns a problem if it fails. */
async function run(...command: readonly string[]): Promise<string[]> {
  const { ok, stdall } = await sh`${asUser} ${command}`
  console.log(`\n$ ${command.join(' ')}    # as an ordinary user\n${stdall}`)
  return ok ? [] : [`this command failed: ${command.join(' ')}`]
}
