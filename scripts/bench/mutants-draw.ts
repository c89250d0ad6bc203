/** Moves the held-out mutants to the tuning set, and draws new ones. It prints none: `node scripts/bench/mutants-draw.ts SEED`. */

import assert from 'node:assert'
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { definition } from '../../calibration/false-fixes/project.ts'
import { fileOf, type Mutant, mutantsOf, type SetName, sets, writeMutant } from '../../calibration/mutants/mutants.ts'
import { type Kind, mutationsOf } from '../../calibration/mutants/mutate.ts'
import { type StoreName, stores } from '../../calibration/mutants/stores.ts'
import { seededRandom } from '../../cluster/base/random.ts'
import { planOf } from '../../controller/planning/planner/planner.ts'
import { Interrupted, runSimulated } from '../../controller/run/simulate/simulate.ts'
import type { Plan } from '../../nemesis/plan/plan.ts'
import { cpuSeconds } from './cpu-time.ts'

interface Share {
  readonly kind: Kind
  readonly count: number
  readonly from: readonly StoreName[]
}

type Candidate = Omit<Mutant, 'name'>

/** The stores `example` and `host` have no unused mutation left. Much of `library` runs only with other definitions. */
const shares: readonly Share[] = [
  { kind: 'algorithm', count: 12, from: ['streaming', 'pipelined'] },
  { kind: 'handler', count: 8, from: ['pipelined', 'library'] },
  { kind: 'swallowed', count: 6, from: ['streaming', 'pipelined', 'library'] },
]
/** A run usually takes a second. One that takes this long is a storm of messages. */
const stormCpuS = 10

const [seed] = process.argv.slice(2)
assert(seed !== undefined, 'expected a seed')
const known = sets.flatMap(mutantsOf)

using temporary = mkdtempDisposableSync(join(tmpdir(), 'faultline-mutants-'))
const root = temporary.path
const drawn: Mutant[] = []
for (const share of shares) drawn.push(...(await draw(share, [...known, ...drawn])))
save('tuning', known)
save('held-out', drawn)

function save(set: SetName, mutants: readonly Mutant[]): void {
  writeFileSync(fileOf(set), `${JSON.stringify(mutants, null, 2)}\n`)
}

async function draw({ kind, count, from }: Share, earlier: readonly Mutant[]): Promise<Mutant[]> {
  const all: Candidate[] = []
  for (const store of from) all.push(...(await candidatesOf(store, kind)))
  const unused = all.filter((candidate) => !earlier.some((each) => isSame(each, candidate)))
  const candidates = seededRandom(`${seed} ${kind}`).shuffle(unused)
  const drawn: Mutant[] = []
  for (const [at, candidate] of candidates.entries()) {
    const number = [...earlier, ...drawn].filter(({ store }) => store === candidate.store).length + 1
    const mutant = { name: `${candidate.store}-${number}`, ...candidate }
    const project = join(root, `${kind}-${at}`)
    writeMutant(mutant, project)
    if (await passesWithoutFaults(project)) drawn.push(mutant)
    if (drawn.length === count) break
  }
  console.log(`${kind}: drew ${drawn.length} of ${candidates.length} unused mutations`)
  return drawn
}

async function candidatesOf(store: StoreName, kind: Kind): Promise<Candidate[]> {
  const correct = join(root, `${kind}-${store}`)
  stores[store].write(correct)
  assert(await passesWithoutFaults(correct), `the store ${store} must pass without a mutation`)
  const ofFiles = stores[store].files.map((file) => mutationsOf(file, readFileSync(join(correct, file), 'utf8')))
  const mutations = (await Promise.all(ofFiles)).flat()
  return mutations.filter((each) => each.kind === kind).map(({ edit }) => ({ store, ...edit }))
}

function isSame(a: Candidate, b: Candidate): boolean {
  return a.store === b.store && a.file === b.file && a.from === b.from && a.to === b.to
}

/** The first seed may draw `append`, which leaves the other operations untried. */
async function passesWithoutFaults(project: string): Promise<boolean> {
  const options = { system: join(project, definition), faults: [], nodes: 3, clients: 3 }
  return (
    (await isValid(planOf({ ...options, seed: 'v6-1' }))) &&
    (await isValid(planOf({ ...options, seed: 'v6-2', workload: 'register' })))
  )
}

async function isValid(usual: Plan): Promise<boolean> {
  const workload = { ...usual.workload, options: { ...usual.workload.options, rate: 15 } }
  const plan = {
    ...usual,
    workload,
    durationMs: 2000,
    recoveryMs: 3000,
    retries: { ...usual.retries, prefersLeader: true },
  }
  const storm = new AbortController()
  const untilS = cpuSeconds() + stormCpuS
  const onProgress = (): void => {
    if (cpuSeconds() > untilS) storm.abort()
  }
  const options = { signal: storm.signal, onProgress }
  try {
    return (await runSimulated(plan, options)).outcome.outcome === 'valid'
  } catch (error) {
    if (error instanceof Interrupted) return false
    throw error
  }
}
