/**
 * Measures which share of a run's processor time goes into recording and auditing its messages:
 * `npm run bench:recording -- [--time S] [--seed SEED] [--files] [sim:SYSTEM | real:SYSTEM…]`.
 *
 * Each share comes from one run, so other load hardly changes it. A profile tells the share within the tester's process.
 * All runs are audited. On real processes, the proxies are added in full, also where they would run without a recording.
 */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import type { Profiler } from 'node:inspector'
import { Session } from 'node:inspector/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { execa } from 'execa'
import { fieldsOf, processTree } from '../../cluster/machine/processes/process-tree.ts'
import { guestFlags } from '../../cluster/runtimes/nodejs/guest/flags.ts'
import { run } from '../../controller/library/run.ts'
import { planOf } from '../../controller/planning/planner/planner.ts'
import { simulateHere } from '../../controller/run/simulate/simulate-here.ts'

const { positionals, values } = parseArgs({
  allowPositionals: true,
  options: {
    time: { type: 'string', default: '60' },
    seed: { type: 'string', default: 'v2-plain-1' },
    /** Also lists the files that took the time. */
    files: { type: 'boolean', default: false },
    /** Measures the only case in this process. */
    here: { type: 'boolean', default: false },
  },
})
const systems = ['raft-kv-blind', 'docs/example/raft.yaml']
const cases =
  positionals.length > 0 ? positionals : ['sim', 'real'].flatMap((mode) => systems.map((system) => `${mode}:${system}`))
const recordingCode = /\/cluster\/(messages\/(?!delivery)|machine\/network\/traffic)|\/controller\/run\/wire/

if (values.here) await measure(cases[0] ?? '')
else {
  for (const each of cases) {
    const flags = /^sim:.*\.(yaml|json|[jt]s)$/.test(each) ? guestFlags : []
    const words = ['--here', '--time', values.time, '--seed', values.seed, ...(values.files ? ['--files'] : []), each]
    await execa(process.execPath, [...flags, '--no-warnings', import.meta.filename, ...words], { stdio: 'inherit' })
  }
}

async function measure(name: string): Promise<void> {
  const [mode, system = ''] = name.split(':')
  const options = {
    system,
    seed: values.seed,
    durationMs: 1000 * Number(values.time),
    faults: ['partition', 'kill', 'pause'],
  }
  const session = new Session()
  session.connect()
  await session.post('Profiler.enable')
  await session.post('Profiler.setSamplingInterval', { interval: 2000 })
  await session.post('Profiler.start')
  const before = ownCpu()
  const { outcome, proxiesS, othersS } = mode === 'sim' ? await simulated(options) : await real(options)
  const testerS = ownCpu() - before
  const { profile } = await session.post('Profiler.stop')
  const shares = [...recordingShares(profile)].sort(([, a], [, b]) => b - a)
  const totalS = testerS + proxiesS + othersS
  const percent = (seconds: number): string => `${((100 * seconds) / totalS).toFixed(1)} %`
  const recordingS = testerS * shares.reduce((sum, [, share]) => sum + share, 0)
  const parts = proxiesS > 0 ? ` (tester ${percent(recordingS)}, proxies ${percent(proxiesS)})` : ''
  console.log(`${name}: ${percent(recordingS + proxiesS)} of ${totalS.toFixed(1)} CPU s${parts}, ${outcome}`)
  if (values.files)
    for (const [file, share] of shares.slice(0, 12)) console.log(`  ${percent(testerS * share)} ${file}`)
}

interface RunOptions {
  readonly system: string
  readonly seed: string
  readonly durationMs: number
  readonly faults: string[]
}

async function simulated(options: RunOptions) {
  const { outcome } = await simulateHere(planOf({ ...options, isSimulated: true, isAudited: true }))
  return { outcome: outcome.outcome, proxiesS: 0, othersS: 0 }
}

/** Polls the processes, because the kernel adds the time of those that die with their namespace to no parent. */
async function real(options: RunOptions) {
  const root = mkdtempSync(join(tmpdir(), 'faultline-bench-'))
  const used = new Map<number, { readonly isProxies: boolean; readonly cpuS: number }>()
  let pollingS = 0
  const timer = setInterval(() => {
    const before = process.cpuUsage()
    for (const pid of processTree([process.pid]).filter((each) => each !== process.pid)) {
      const cpuS = cpuOf(pid)
      const isProxies = used.get(pid)?.isProxies || commandOf(pid).includes('link-proxies')
      if (cpuS > 0) used.set(pid, { cpuS, isProxies })
    }
    const { user, system } = process.cpuUsage(before)
    pollingS += (user + system) / 1e6
  }, 500)
  const { outcome } = await run({ ...options, root, isAudited: true }).finally(() => clearInterval(timer))
  rmSync(root, { recursive: true })
  const sum = (isProxies: boolean): number =>
    [...used.values()].reduce((total, each) => total + (each.isProxies === isProxies ? each.cpuS : 0), 0)
  return { outcome, proxiesS: sum(true), othersS: sum(false) - pollingS }
}

/** The share of the busy samples that have recording code on their stack, by the innermost such file. */
function recordingShares({ nodes }: Profiler.Profile): Map<string, number> {
  const byId = new Map(nodes.map((node) => [node.id, node]))
  const hits = new Map<string, number>()
  let busy = 0
  const visit = (node: Profiler.ProfileNode | undefined, outer?: string): void => {
    // The collection of garbage is shared out in proportion.
    if (node === undefined || ['(idle)', '(garbage collector)'].includes(node.callFrame.functionName)) return
    const { url } = node.callFrame
    const file = recordingCode.test(url) ? url.replace(/.*\/(cluster|controller)\//, '$1/') : outer
    busy += node.hitCount ?? 0
    if (file !== undefined) hits.set(file, (hits.get(file) ?? 0) + (node.hitCount ?? 0))
    for (const id of node.children ?? []) visit(byId.get(id), file)
  }
  visit(nodes[0])
  return new Map([...hits].map(([file, count]) => [file, count / busy]))
}

/** The seconds that a process has run, without its children. */
function cpuOf(pid: number): number {
  const [user = 0, system = 0] = fieldsOf(pid)?.slice(11, 13).map(Number) ?? []
  return (user + system) / 100
}

/** Leaves out the thread of the profiler. */
function ownCpu(): number {
  const threads = readdirSync('/proc/self/task').map(Number)
  const statOf = (thread: number): string => readFileSync(`/proc/self/task/${thread}/stat`, 'latin1')
  const [user = 0, system = 0] =
    threads
      .map(statOf)
      .find((stat) => stat.includes('(v8:Prof'))
      ?.split(' ')
      .slice(13, 15)
      .map(Number) ?? []
  return cpuOf(process.pid) - (user + system) / 100
}

function commandOf(pid: number): string {
  try {
    return readFileSync(`/proc/${pid}/cmdline`, 'latin1')
  } catch {
    return '' // It has exited.
  }
}
