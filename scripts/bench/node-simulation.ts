/**
 * Compares simulated Node.js programs with real processes: `npm run bench:node -- [--seeds N] [--real N]
 * [--first-seed SEED] [--time S] [--set NAME=VALUE] [--rate N] [--once] [SYSTEM…]`. Both run the plans of
 * a campaign. Unless `--once` is given, a new process simulates each batch of seeds again in reverse order, and must send
 * the same bytes.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { execa } from 'execa'
import { firstSeed, seedAfter } from '../../controller/planning/inputs/seed.ts'
import { planOf } from '../../controller/planning/planner/planner.ts'
import { closeIdleProcesses, runSimulated } from '../../controller/run/simulate/simulate.ts'
import { failuresOf } from '../../results/findings/failures.ts'
import { children, cpuSeconds } from './cpu-time.ts'

interface Measured {
  readonly seed: string
  /** The outcome, or the signatures of the failures. */
  readonly results: readonly string[]
  readonly digest?: string
  readonly testedS: number
  readonly cpuS: number
  readonly megabytes?: number
}

const { positionals, values } = parseArgs({
  allowPositionals: true,
  options: {
    seeds: { type: 'string', default: '20' },
    real: { type: 'string', default: '2' },
    'first-seed': { type: 'string', default: firstSeed },
    time: { type: 'string' },
    set: { type: 'string', multiple: true, default: [] },
    rate: { type: 'string' },
    once: { type: 'boolean', default: false },
  },
})
const batchSize = 50

for (const system of positionals.length > 0 ? positionals : ['antietcd', join(import.meta.dirname, 'own-store.ts')]) {
  const seeds = (count: string) =>
    Array.from({ length: Number(count) }, (_none, at) => seedAfter(values['first-seed'], at))
  console.log(system)
  const all: Measured[] = []
  const differing: string[] = []
  for (const left = seeds(values.seeds); left.length > 0; ) {
    const batch = left.splice(0, batchSize)
    all.push(...(await simulated(system, batch)))
    print('simulated', all)
    if (values.once) continue
    for (const { digest, seed } of await simulated(system, batch.reverse()))
      if (all.find((each) => each.seed === seed)?.digest !== digest) differing.push(seed)
    console.log(`  repeated   ${all.length - differing.length} of ${all.length} ${differing.join(' ')}`)
  }
  if (differing.length > 0) process.exitCode = 1
  if (values.real !== '0') print('real', await real(system, seeds(values.real)))
}

/** Begins with a new simulating process. */
async function simulated(system: string, seeds: readonly string[]): Promise<Measured[]> {
  const all: Measured[] = []
  for (const seed of seeds) all.push(await simulate({ system, seed }))
  closeIdleProcesses()
  while (children().length > 0) await sleep(10)
  return all
}

/** The time and the memory include this process, which plays the tester. */
async function simulate({ system, seed }: { system: string; seed: string }): Promise<Measured> {
  const systemOptions = Object.fromEntries(values.set.map((each) => each.split('=')))
  const workloadOptions = values.rate === undefined ? {} : { rate: Number(values.rate) }
  const duration = values.time === undefined ? {} : { durationMs: 1000 * Number(values.time) }
  const beforeS = cpuSeconds()
  const plan = planOf({ system, seed, isSimulated: true, systemOptions, workloadOptions, ...duration })
  const { digest, outcome, seconds } = await runSimulated(plan, { repeats: 'never', isDiscarded: true })
  const failures = failuresOf(system, outcome).map(({ signature }) => signature)
  const { cpuS, megabytes } = usage()
  const results = failures.length > 0 ? failures : [outcome.outcome]
  return { seed, digest, results, testedS: seconds, cpuS: cpuS - beforeS, megabytes }
}

async function real(system: string, seeds: readonly string[]): Promise<Measured[]> {
  const root = mkdtempSync(join(tmpdir(), 'faultline-bench-'))
  const launcher = join(import.meta.dirname, '../../controller/launch.js')
  const options = [
    ...values.set.flatMap((each) => ['--set', each]),
    ...(values.rate ? ['--with', `rate=${values.rate}`] : []),
    ...(values.time ? ['--time', values.time] : []),
  ]
  const all: Measured[] = []
  for (const seed of seeds) {
    const [beforeS, startMs] = [usage().cpuS, performance.now()]
    const words = [launcher, 'run', '--system', system, '--seed', seed, '--root', root, ...options]
    const { exitCode } = await execa(process.execPath, words, { reject: false })
    const testedS = (performance.now() - startMs) / 1000
    all.push({ seed, results: [exitCode === 0 ? 'valid' : `exit ${exitCode}`], testedS, cpuS: usage().cpuS - beforeS })
  }
  rmSync(root, { recursive: true })
  return all
}

/** The processor time of this process and all its descendants so far, and the sum of the peaks of those that live. */
function usage(): { cpuS: number; megabytes: number } {
  let megabytes = 0
  for (const pid of ['self', ...children()]) {
    megabytes += Number(/^VmHWM:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1] ?? 0) / 1000
  }
  return { cpuS: cpuSeconds(), megabytes }
}

function sumOf(runs: readonly Measured[], field: 'testedS' | 'cpuS'): number {
  return runs.reduce((total, run) => total + run[field], 0)
}

function print(runtime: string, runs: readonly Measured[]): void {
  const megabytes = Math.max(...runs.map((run) => run.megabytes ?? 0))
  const results = runs.flatMap(({ results, seed }) => results.map((result) => ({ result, seed })))
  const outcomes = [...Map.groupBy(results, ({ result }) => result)].map(([outcome, same]) =>
    outcome === 'valid' || same.length > 5
      ? `${same.length} ${outcome}`
      : `${outcome} in ${same.map(({ seed }) => seed)}`,
  )
  const speed = `${(sumOf(runs, 'testedS') / sumOf(runs, 'cpuS')).toFixed(1)} s per CPU s, ${(sumOf(runs, 'cpuS') / runs.length).toFixed(2)} CPU s per run`
  console.log(
    `  ${runtime.padEnd(10)} ${speed}${megabytes > 0 ? `, ${megabytes.toFixed(0)} MB` : ''}; ${outcomes.join(', ')}`,
  )
}
