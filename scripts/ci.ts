/** The steps behind `.ci/run`. All of them run, also after a failure. The last line of the output has the counts. */
import { existsSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { $, which } from 'zx'
import { adminPath } from '../cluster/fixtures/namespaces.ts'

/** Debian's packages, by a program or file that each one contains. Tests that need a missing one are skipped, and say so. */
const packages = {
  chromium: 'chromium',
  etcd: 'etcd-server',
  'redis-server': 'redis-server',
  'nats-server': 'nats-server',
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

/** The simulation uses internals of Node.js, so its tests also run on the other versions that it supports. */
const otherNodes = ['22.24.0', '24.24.0']

const sh = $({ nothrow: true, stdio: 'inherit' })

await installPackages()
await installMongodb()
rmSync('.cache', { recursive: true, force: true })
const checked = await sh`npm run check`
// The example mostly waits, which leaves the processors to the simulations.
const [example, ...guests] = await Promise.all([sh`npm run example`, ...otherNodes.map(testSimulationOn)])
// The correct nodes under all faults, and three known bugs, three runs of each. A run needs about a third of a core.
const zoo = await Promise.all(
  ['none', 'vote-no-log-check', 'leader-local-read', 'rpc-failure-counts-as-vote'].map(
    (bug) => sh`node controller/launch.js zoo --simulated 0 --runs 3 --at-least 2 ${bug}`,
  ),
)
const asUser = await sh`node scripts/ci-user.ts`
const summary = await sh`npm run --silent summary`
const steps = [checked, ...guests, example, ...zoo, asUser, summary]
process.exitCode = steps.every(({ ok }) => ok) ? 0 : 1

async function installPackages(): Promise<void> {
  const missing = Object.entries(packages).flatMap(([program, name]) => (isInstalled(program) ? [] : name))
  if (missing.length === 0) return
  if (process.getuid?.() !== 0) return console.log(`Only root can install these missing packages: ${missing.join(' ')}`)
  await sh`apt-get update -qq && apt-get install -qqy --no-install-recommends ${missing}`
}

/** Debian has no MongoDB. Only its server goes on PATH, as the environment also has its own openssl and other tools. */
async function installMongodb(): Promise<void> {
  if (isInstalled('mongod') || !isInstalled('micromamba')) return
  const folder = join(tmpdir(), 'faultline-mongodb')
  const server = join(folder, 'env/bin/mongod')
  if (!existsSync(server)) await sh`micromamba create -qy -p ${folder}/env --override-channels -c conda-forge mongodb`
  if (!existsSync(server)) return
  await sh`ln -sf ${server} ${folder}/mongod`
  process.env.PATH += delimiter + folder
}

async function testSimulationOn(version: string): Promise<{ readonly ok: boolean }> {
  const [folder, name] = [join(tmpdir(), `faultline-node-${version}`), `node-${process.platform}-${process.arch}`]
  const installed = await sh`npm install --silent --prefix ${folder} ${name}@${version}`
  const node = join(folder, 'node_modules', name, 'bin/node')
  // Another reporter keeps the summary of the whole suite.
  return installed.ok ? sh`${node} node_modules/vitest/vitest.mjs run --project guests --reporter dot` : installed
}

function isInstalled(program: string): boolean {
  if (program.startsWith('/')) return existsSync(program)
  return which.sync(program, { nothrow: true, path: adminPath }) !== null
}
