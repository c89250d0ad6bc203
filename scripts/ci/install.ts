/** Installs the programs that tests need. A failed installation throws, because those tests would be skipped. */
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { $, which } from 'zx'
import { adminPath } from '../../cluster/machine/namespaces.fixture.ts'

/** Debian's packages, by a program or file that each one contains. */
type Packages = Readonly<Record<string, string>>

const packagesOfGate: Packages = { strace: 'strace', ip: 'iproute2', nft: 'nftables', openssl: 'openssl' }

const otherPackages: Packages = {
  chromium: 'chromium',
  etcd: 'etcd-server',
  'redis-server': 'redis-server',
  'nats-server': 'nats-server',
  javac: 'default-jdk-headless',
  iptables: 'iptables',
  ssh: 'openssh-client',
  sshd: 'openssh-server',
  pg_ctlcluster: 'postgresql',
  mariadbd: 'mariadb-server',
  '/usr/include/dqlite.h': 'libdqlite-dev',
  '/usr/share/zookeeper/bin/zkServer.sh': 'zookeeper',
  // CI reaches no module proxy, so the tests of Go take these libraries from Debian.
  '/usr/share/gocode/src/go.etcd.io/bbolt': 'golang-github-coreos-bbolt-dev',
  '/usr/share/gocode/src/github.com/boltdb/bolt': 'golang-github-boltdb-bolt-dev',
  '/usr/share/gocode/src/github.com/hashicorp/raft': 'golang-github-hashicorp-raft-dev',
  '/usr/share/gocode/src/github.com/hashicorp/raft-boltdb': 'golang-github-hashicorp-raft-boltdb-dev',
  '/usr/share/gocode/src/google.golang.org/grpc': 'golang-google-grpc-dev',
}

const sh = $({ stdio: ['ignore', 'inherit', 'inherit'] })

export async function installForGate(): Promise<void> {
  await installPackages(packagesOfGate)
  await installNewestGo()
}

export async function installAll(): Promise<void> {
  await installPackages({ ...packagesOfGate, ...otherPackages })
  await installNewestGo()
  await installMongodb()
  await installPackageManagers()
}

/** Installs the oldest release of Node.js in `engines`, and returns its path. */
export async function installOldestNode(): Promise<string> {
  const name = `node-${process.platform}-${process.arch}`
  const folder = join(tmpdir(), 'faultline-oldest-node')
  await sh`npm install --silent --prefix ${folder} ${name}@26.1.0`
  return join(folder, 'node_modules', name, 'bin/node')
}

/** Installs the oldest release of Go that the simulation supports, and returns the folder of its commands. */
export function installOldestGo(): Promise<string | undefined> {
  return installGo('1.25')
}

async function installNewestGo(): Promise<void> {
  const folder = await installGo('1.26')
  if (folder !== undefined) process.env.PATH = folder + delimiter + process.env.PATH
}

/** Debian's Go is too old. Returns `undefined` on a machine without micromamba. */
async function installGo(version: string): Promise<string | undefined> {
  if (!isInstalled('micromamba')) return void console.log(`Only micromamba can install Go ${version}.`)
  const folder = join(tmpdir(), `faultline-go-${version}`)
  const go = join(folder, 'bin/go')
  if (!existsSync(go))
    await sh`micromamba create -qy -p ${folder} --override-channels -c conda-forge go-nocgo=${version}`
  assert(existsSync(go), `${go} is still missing`)
  return dirname(go)
}

async function installPackages(packages: Packages): Promise<void> {
  const missing = (): string[] => Object.entries(packages).flatMap(([file, name]) => (isInstalled(file) ? [] : name))
  if (missing().length === 0) return
  if (process.getuid?.() !== 0)
    return console.log(`Only root can install these missing packages: ${missing().join(' ')}`)
  await sh`apt-get update -qq && apt-get install -qqy --no-install-recommends ${missing()}`
  assert.deepEqual(missing(), [], 'these packages are still missing')
}

/** Debian has no MongoDB. Only its server goes on PATH, as the environment also has its own openssl and other tools. */
async function installMongodb(): Promise<void> {
  if (isInstalled('mongod') || !isInstalled('micromamba')) return
  const folder = join(tmpdir(), 'faultline-mongodb')
  const server = join(folder, 'env/bin/mongod')
  if (!existsSync(server)) await sh`micromamba create -qy -p ${folder}/env --override-channels -c conda-forge mongodb`
  assert(existsSync(server), `${server} is still missing`)
  await sh`ln -sf ${server} ${folder}/mongod`
  process.env.PATH += delimiter + folder
}

/** Tests compare the start of a node with what these tools do. */
async function installPackageManagers(): Promise<void> {
  const folder = join(tmpdir(), 'faultline-package-managers')
  await sh`npm install --silent --prefix ${folder} pnpm@10 yarn@1`
  process.env.PATH += delimiter + join(folder, 'node_modules/.bin')
  // Its command has the same name as that of Yarn 1, so it stays off PATH.
  const yarn4 = join(tmpdir(), 'faultline-yarn-4')
  await sh`npm install --silent --prefix ${yarn4} @yarnpkg/cli-dist@4`
  process.env.FAULTLINE_YARN_4 = join(yarn4, 'node_modules/.bin')
}

function isInstalled(program: string): boolean {
  if (program.startsWith('/')) return existsSync(program)
  return which.sync(program, { nothrow: true, path: adminPath }) !== null
}
