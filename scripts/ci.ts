/**
 * The steps behind `.ci/run`. They go on after a failure, and the output ends with the counts and the failed steps.
 * Each commit runs the same tests with the same seed. `--all` draws a new seed, and adds the tests with the tag `long` and
 * real runs of known bugs.
 */
import { randomInt } from 'node:crypto'
import { existsSync, mkdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { $, which } from 'zx'
import { adminPath } from '../cluster/machine/namespaces.fixture.ts'

/** Debian's packages, by a program or file that each one contains. Tests that need a missing one are skipped, and say so. */
const packages = {
  chromium: 'chromium',
  etcd: 'etcd-server',
  'redis-server': 'redis-server',
  'nats-server': 'nats-server',
  javac: 'default-jdk-headless',
  strace: 'strace',
  ip: 'iproute2',
  nft: 'nftables',
  iptables: 'iptables',
  ssh: 'openssh-client',
  sshd: 'openssh-server',
  pg_ctlcluster: 'postgresql',
  mariadbd: 'mariadb-server',
  '/usr/include/dqlite.h': 'libdqlite-dev',
  '/usr/share/zookeeper/bin/zkServer.sh': 'zookeeper',
}

const reports = '.cache/reports'
const zoo = 'node controller/launch.js zoo --simulated 0'

interface Step {
  readonly name: string
  readonly ok: boolean
}

const sh = $({ nothrow: true, stdio: 'inherit' })

const { all: isAll } = parseArgs({ options: { all: { type: 'boolean', default: false } } }).values
const tagsFilter = isAll ? [] : ['--tags-filter=!long']
if (isAll) process.env.FAULTLINE_TEST_SEED ||= String(randomInt(2 ** 31))
printSeed()

const installation = installAll()
rmSync('.cache', { recursive: true, force: true })
await packForJourneys()
const lanes = await Promise.all([waitingSteps(), computingSteps()])
// The commands of these journeys have time limits that assume an idle machine.
const alone = await step(testsOf('journeys-alone'))
printSeed()
const merged = await sh`vitest run --merge-reports=${reports} ${tagsFilter}`
const failed = [...(await installation), ...lanes.flat(), alone].filter(({ ok }) => !ok)
for (const { name } of failed) console.log(`FAILED: ${name}`)
process.exitCode = failed.length === 0 && merged.ok ? 0 : 1

function printSeed(): void {
  const seed = process.env.FAULTLINE_TEST_SEED
  if (!seed) return
  console.log(`The tests have the seed ${seed}. To repeat one file:`)
  console.log(`  FAULTLINE_TEST_SEED=${seed} FAULTLINE_CASES=all npx vitest run FILE`)
}

/** Packs what `npm ci` has just built. A second build would replace files that running tests read. */
async function packForJourneys(): Promise<void> {
  mkdirSync('.cache')
  const packed = await $`npm pack --silent --ignore-scripts --pack-destination .cache`
  process.env.FAULTLINE_PACKAGE = resolve('.cache', packed.lines().at(-1) ?? '')
}

/** The steps that start real nodes. Their nodes must respond promptly, but leave the processors idle much of the time. */
async function waitingSteps(): Promise<Step[]> {
  await installation
  const clusters = await step(testsOf('clusters'))
  const journeys = await step(testsOf('journeys'))
  return [clusters, journeys, ...(isAll ? await longSteps() : [])]
}

async function longSteps(): Promise<Step[]> {
  const bugs = ['vote-no-log-check', 'leader-local-read', 'rpc-failure-counts-as-vote']
  const correct = step(`${zoo} --runs 3 --at-least 2 --first-seed v6-1 none`)
  return Promise.all([correct, ...bugs.map(findInTwoOfThree)])
}

/** Two of three real runs must find the bug. The third run is left out if it cannot change that result. */
async function findInTwoOfThree(bug: string): Promise<Step> {
  let found = 0
  for (const seed of ['v6-1', 'v6-2', 'v6-3']) {
    if ((await step(`${zoo} --runs 1 --at-least 1 --first-seed ${seed} ${bug}`)).ok) found++
    if (found === 2) break
  }
  return { name: `${zoo} ${bug}`, ok: found === 2 }
}

/** The steps that use the idle time, at a lower priority. */
async function computingSteps(): Promise<Step[]> {
  // The installation leaves a processor idle, and these steps need none of its packages.
  const early = [
    await step('nice npm run lint'),
    await step('nice npm run types'),
    await step(`nice -n 7 ${testsOf('checker', 'guests')}`),
    await testOldestNode(),
  ]
  await installation
  return [...early, await step(`nice -n 7 ${testsOf('others')}`)]
}

/** The command for these projects of `vitest.config.ts`. It stores its results for the report at the end. */
function testsOf(...projects: readonly string[]): string {
  const report = `--reporter=dot --reporter=blob --outputFile.blob=${reports}/${projects.join('-')}.json`
  const filters = [...projects.map((name) => `--project=${name}`), ...tagsFilter]
  return `env FAULTLINE_CASES=all vitest run ${filters.join(' ')} ${report}`
}

/** Steps run side by side, so each prints its output when it has ended. */
async function step(command: string | readonly string[]): Promise<Step> {
  const words = typeof command === 'string' ? command.split(' ') : command
  const { duration, ok, stdall } = await $({ nothrow: true, quiet: true })`${words} </dev/null`
  const name = words.join(' ')
  console.log(`\n$ ${name}    # ${ok ? 'passed' : 'FAILED'} in ${Math.round(duration / 1000)} s\n${stdall}`)
  return { name, ok }
}

/** A failed installation fails CI, because the tests that need it would be skipped. */
async function installAll(): Promise<Step[]> {
  return [...(await installPackages()), ...(await installMongodb()), ...(await installPackageManagers())]
}

async function installPackages(): Promise<Step[]> {
  const missing = (): string[] => Object.entries(packages).flatMap(([file, name]) => (isInstalled(file) ? [] : name))
  if (missing().length === 0) return []
  if (process.getuid?.() !== 0) {
    console.log(`Only root can install these missing packages: ${missing().join(' ')}`)
    return []
  }
  await sh`apt-get update -qq && apt-get install -qqy --no-install-recommends ${missing()}`
  return missing().map((name) => ({ name: `the installation of ${name}`, ok: false }))
}

/** Debian has no MongoDB. Only its server goes on PATH, as the environment also has its own openssl and other tools. */
async function installMongodb(): Promise<Step[]> {
  if (isInstalled('mongod') || !isInstalled('micromamba')) return []
  const folder = join(tmpdir(), 'faultline-mongodb')
  const server = join(folder, 'env/bin/mongod')
  if (!existsSync(server)) await sh`micromamba create -qy -p ${folder}/env --override-channels -c conda-forge mongodb`
  if (!existsSync(server)) return [{ name: 'the installation of MongoDB', ok: false }]
  process.env.PATH += delimiter + folder
  return [await step(['ln', '-sf', server, join(folder, 'mongod')])]
}

/** Tests compare the start of a node with what these tools do. */
async function installPackageManagers(): Promise<Step[]> {
  const folder = join(tmpdir(), 'faultline-package-managers')
  process.env.PATH += delimiter + join(folder, 'node_modules/.bin')
  // Its command has the same name as that of Yarn 1, so it stays off PATH.
  const yarn4 = join(tmpdir(), 'faultline-yarn-4')
  process.env.FAULTLINE_YARN_4 = join(yarn4, 'node_modules/.bin')
  return [
    await step(['npm', 'install', '--silent', '--prefix', folder, 'pnpm@10', 'yarn@1']),
    await step(['npm', 'install', '--silent', '--prefix', yarn4, '@yarnpkg/cli-dist@4']),
  ]
}

/** The simulation uses internals of Node.js, so its tests also run on the oldest release in `engines`. */
async function testOldestNode(): Promise<Step> {
  const name = `node-${process.platform}-${process.arch}`
  const folder = join(tmpdir(), 'faultline-oldest-node')
  const installed = await step(['npm', 'install', '--silent', '--prefix', folder, `${name}@26.0.0`])
  if (!installed.ok) return installed
  const node = join(folder, 'node_modules', name, 'bin/node')
  // The slow tests repeat what the machine's Node.js has just passed.
  const filter = isAll ? [] : ['--tags-filter=!slow', ...tagsFilter]
  const vitest = ['node_modules/vitest/vitest.mjs', 'run', '--project=guests', '--reporter=dot', ...filter]
  return step(['nice', node, ...vitest])
}

function isInstalled(program: string): boolean {
  if (program.startsWith('/')) return existsSync(program)
  return which.sync(program, { nothrow: true, path: adminPath }) !== null
}
