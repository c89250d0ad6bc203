/**
 * `npm run bench:store -- --release DIR`: the throughput of our Raft store beside that of another checkout. Both run a
 * cluster of three nodes, and get the same load in turn, so that other work on the machine slows them equally.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Command } from 'commander'
import { http } from '../../cluster/definitions/clients/http.ts'
import { freePorts } from '../../cluster/machine/network/free-ports.ts'
import { whole } from '../../controller/commands/options.ts'

interface Cluster {
  readonly name: string
  readonly nodes: readonly { readonly child: ChildProcess; readonly address: string }[]
  readonly rounds: Round[]
}

interface Round {
  readonly perSecond: number
  readonly perCpuSecond: number
}

const launcher = 'controller/launch.js'
const keys = 100
/** A cluster that serves no request for this long is broken. */
const timeLimitMs = 60_000

const command = new Command('npm run bench:store --')
  .requiredOption('--release <dir>', 'a checkout of faultline with its dependencies')
  .option('--rounds <n>', 'rounds of each cluster, after one to warm up', whole(1), 10)
  .option('--ops <n>', 'operations in a round, half of them writes', whole(100), 10_000)
  .option('--clients <n>', 'concurrent clients', whole(1), 32)
  .parse()
const options = command.opts<{ release: string; rounds: number; ops: number; clients: number }>()
if (!existsSync(join(options.release, launcher))) command.error(`--release ${options.release} has no ${launcher}`)

const data = mkdtempSync(join(tmpdir(), 'faultline-bench-'))
const ports = freePorts(12)
const current = start('this checkout', resolve(import.meta.dirname, '../..'))
const release = start('release', resolve(options.release))
try {
  for (let round = 0; round <= options.rounds; round++) {
    for (const cluster of round % 2 === 0 ? [current, release] : [release, current]) {
      const measured = await measure(cluster)
      if (round === 0) continue
      cluster.rounds.push(measured)
      const [perSecond, perCpuSecond] = [Math.round(measured.perSecond), Math.round(measured.perCpuSecond)]
      console.log(`round ${round}, ${cluster.name}: ${perSecond} ops per second, ${perCpuSecond} per CPU second`)
    }
  }
  console.log(`Medians of ${options.rounds} rounds with ${options.ops} ops and ${options.clients} clients:`)
  console.log(summary('perSecond', 'ops per second'))
  console.log(summary('perCpuSecond', 'ops per CPU second of the nodes'))
} finally {
  const running = [...current.nodes, ...release.nodes].filter(({ child }) => child.kill())
  await Promise.all(running.map(({ child }) => once(child, 'exit')))
  rmSync(data, { recursive: true })
}

function start(name: string, checkout: string): Cluster {
  const places = ['n1', 'n2', 'n3'].map((id) => ({
    id,
    address: `127.0.0.1:${ports.pop()}`,
    peer: `127.0.0.1:${ports.pop()}`,
  }))
  const nodes = places.map(({ id, address, peer }) => {
    const peers = places.filter((other) => other.id !== id).map((other) => `${other.id}=${other.peer}`)
    const flags = { id, client: address, peer, peers: peers.join(), data: join(data, name, id) }
    const words = Object.entries(flags).flatMap(([flag, value]) => [`--${flag}`, value])
    const child = spawn(process.execPath, [join(checkout, launcher), 'node', ...words], {
      stdio: ['ignore', 'ignore', 'inherit'],
    })
    return { child, address }
  })
  return { name, nodes, rounds: [] }
}

async function measure(cluster: Cluster): Promise<Round> {
  const leader = await leaderOf(cluster)
  const [beganMs, beganCpu] = [performance.now(), cpuSeconds(cluster)]
  let begun = 0
  const work = async (): Promise<void> => {
    let client = http(leader)
    while (begun < options.ops) {
      const op = begun++
      const path = `/kv/k${Math.floor(op / 2) % keys}`
      try {
        await (op % 2 === 0 ? client.call('PUT', path, { value: op }) : client.call('GET', path))
      } catch {
        // A busy machine can cause an election. The op does not count.
        begun--
        client.close()
        client = http(await leaderOf(cluster))
      }
    }
    client.close()
  }
  await Promise.all(Array.from({ length: options.clients }, work))
  return {
    perSecond: (options.ops * 1000) / (performance.now() - beganMs),
    perCpuSecond: options.ops / (cpuSeconds(cluster) - beganCpu),
  }
}

async function leaderOf({ name, nodes }: Cluster): Promise<string> {
  for (const endMs = performance.now() + timeLimitMs; performance.now() < endMs; await sleep(100)) {
    for (const { address, child } of nodes) {
      if (child.exitCode !== null) throw new Error(`a node of '${name}' exited with code ${child.exitCode}`)
      const client = http(address)
      const status = await client.call('GET', '/status').catch(() => undefined) // The node may still be starting.
      client.close()
      if (status?.role === 'leader') return address
    }
  }
  throw new Error(`the nodes of '${name}' elected no leader`)
}

/** User and system time of all threads. Linux reports it in hundredths of a second. */
function cpuSeconds({ nodes }: Cluster): number {
  return nodes.reduce((sum, { child }) => {
    const fields = readFileSync(`/proc/${child.pid}/stat`, 'utf8').split(') ')[1]?.split(' ') ?? []
    return sum + (Number(fields[11]) + Number(fields[12])) / 100
  }, 0)
}

/** Each ratio compares two rounds that followed each other. */
function summary(figure: keyof Round, title: string): string {
  const [ours = [], theirs = []] = [current, release].map(({ rounds }) => rounds.map((round) => round[figure]))
  const ratios = ours.map((value, at) => (100 * value) / (theirs[at] ?? Number.NaN))
  const range = `${Math.round(Math.min(...ratios))} to ${Math.round(Math.max(...ratios))} %`
  return `${title}: ${median(ours)} here, ${median(theirs)} in the release; ratio ${median(ratios)} % (${range})`
}

function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b)
  const middle = (sorted.length - 1) / 2
  return Math.round(((sorted[Math.floor(middle)] ?? 0) + (sorted[Math.ceil(middle)] ?? 0)) / 2)
}
