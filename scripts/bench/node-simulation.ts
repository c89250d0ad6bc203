/**
 * Compares simulated Node.js programs with real processes: `npm run bench:node -- [--seeds N] [--real N] [--first-seed N]
 * [--set NAME=VALUE] [--rate N] [SYSTEM…]`. Both run the plans of a campaign. A second process simulates all seeds again
 * in reverse order, and must send the same bytes.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { execa } from 'execa'
import { guestFlags } from '../../cluster/runtimes/nodejs/guest/flags.ts'
import { planOf } from '../../controller/planner/planner.ts'
import { simulateHere } from '../../controller/simulate/simulate-here.ts'

interface Measured {
  readonly seed: string
  readonly outcome: string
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
    'first-seed': { type: 'string', default: '1' },
    set: { type: 'string', multiple: true, default: [] },
    rate: { type: 'string' },
    /** The seeds for this process, which was started with the flags of the simulation. */
    simulate: { type: 'string' },
  },
})
const settings = [...values.set.flatMap((each) => ['--set', each]), ...(values.rate ? ['--rate', values.rate] : [])]
/** As in `controller/simulate/child.ts`, a process is replaced when it has grown to this size. */
const maxMegabytes = 350

if (values.simulate !== undefined) await simulateSeeds(positionals[0] ?? '', values.simulate.split(','))
for (const system of positionals.length > 0 ? positionals : ['antietcd', join(import.meta.dirname, 'own-store.ts')]) {
  const seeds = (count: string) =>
    Array.from({ length: Number(count) }, (_none, at) => `v2-${Number(values['first-seed']) + at}`)
  console.log(system)
  const first = await simulated(system, seeds(values.seeds))
  print('simulated', first)
  const again = await simulated(system, seeds(values.seeds).reverse())
  const differing = first.filter(({ digest, seed }) => again.find((each) => each.seed === seed)?.digest !== digest)
  console.log(
    `  repeated   ${first.length - differing.length} of ${first.length} ${differing.map(({ seed }) => seed).join(' ')}`,
  )
  if (differing.length > 0) process.exitCode = 1
  if (values.real !== '0') print('real', await real(system, seeds(values.real)))
}

async function simulateSeeds(system: string, seeds: readonly string[]): Promise<never> {
  let beforeS = 0
  for (const seed of seeds) {
    const systemOptions = Object.fromEntries(values.set.map((each) => each.split('=')))
    const workloadOptions = values.rate === undefined ? {} : { rate: Number(values.rate) }
    const plan = planOf({ system, seed, isSimulated: true, systemOptions, workloadOptions })
    const { digest, outcome, seconds } = await simulateHere(plan, { hashes: true })
    const { maxRSS, systemCPUTime, userCPUTime } = process.resourceUsage()
    const nowS = (systemCPUTime + userCPUTime) / 1e6
    const measured = {
      seed,
      digest,
      outcome: outcome.outcome,
      testedS: seconds,
      cpuS: nowS - beforeS,
      megabytes: maxRSS / 1000,
    }
    console.log(JSON.stringify(measured satisfies Measured))
    beforeS = nowS
    if (process.memoryUsage.rss() > maxMegabytes * 1e6) break
  }
  await new Promise((resolve) => process.stdout.write('', resolve))
  process.exit(0)
}

async function simulated(system: string, seeds: readonly string[]): Promise<Measured[]> {
  const all: Measured[] = []
  while (all.length < seeds.length) {
    const left = seeds.slice(all.length).join()
    const words = [...guestFlags, '--no-warnings', import.meta.filename, system, '--simulate', left, ...settings]
    const { stdout } = await execa(process.execPath, words, { lines: true })
    all.push(...stdout.map((line) => JSON.parse(line)))
  }
  return all
}

async function real(system: string, seeds: readonly string[]): Promise<Measured[]> {
  const root = mkdtempSync(join(tmpdir(), 'faultline-bench-'))
  const launcher = join(import.meta.dirname, '../../controller/launch.js')
  const options = [
    ...values.set.flatMap((each) => ['--set', each]),
    ...(values.rate ? ['--with', `rate=${values.rate}`] : []),
  ]
  const all: Measured[] = []
  for (const seed of seeds) {
    const [beforeS, startMs] = [childrenCpuS(), performance.now()]
    const words = [launcher, 'run', '--system', system, '--seed', seed, '--root', root, ...options]
    const { exitCode } = await execa(process.execPath, words, { reject: false })
    const testedS = (performance.now() - startMs) / 1000
    all.push({ seed, outcome: exitCode === 0 ? 'valid' : `exit ${exitCode}`, testedS, cpuS: childrenCpuS() - beforeS })
  }
  rmSync(root, { recursive: true })
  return all
}

/** The processor time of all descendants that have exited. */
function childrenCpuS(): number {
  const fields = readFileSync('/proc/self/stat', 'utf8').split(') ')[1]?.split(' ') ?? []
  return (Number(fields[13]) + Number(fields[14])) / 100
}

function print(runtime: string, runs: readonly Measured[]): void {
  const sum = (field: 'testedS' | 'cpuS'): number => runs.reduce((total, run) => total + run[field], 0)
  const megabytes = Math.max(...runs.map((run) => run.megabytes ?? 0))
  const outcomes = [...Map.groupBy(runs, ({ outcome }) => outcome)].map(([outcome, same]) =>
    outcome === 'valid' || same.length > 5
      ? `${same.length} ${outcome}`
      : `${outcome} in ${same.map(({ seed }) => seed)}`,
  )
  const speed = `${(sum('testedS') / sum('cpuS')).toFixed(1)} s per CPU s, ${(sum('cpuS') / runs.length).toFixed(1)} CPU s per run`
  console.log(
    `  ${runtime.padEnd(10)} ${speed}${megabytes > 0 ? `, ${megabytes.toFixed(0)} MB` : ''}; ${outcomes.join(', ')}`,
  )
}
