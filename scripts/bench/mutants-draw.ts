/** Moves the held-out mutants to the tuning set, and draws new ones. It prints none: `node scripts/bench/mutants-draw.ts SEED`. */

import assert from 'node:assert'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { definition } from '../../calibration/false-fixes/project.ts'
import { fileOf, type Mutant, mutantsOf, type SetName, sets, writeMutant } from '../../calibration/mutants/mutants.ts'
import { mutationsOf } from '../../calibration/mutants/mutate.ts'
import { type StoreName, stores } from '../../calibration/mutants/stores.ts'
import { seededRandom } from '../../cluster/base/random.ts'
import { planOf } from '../../controller/planning/planner/planner.ts'
import { Interrupted, runSimulated } from '../../controller/run/simulate/simulate.ts'
import type { Plan } from '../../nemesis/plan/plan.ts'
import { cpuSeconds } from './cpu-time.ts'

const mutantsInAll = 60
/** A run usually takes a second. One that takes this long is a storm of messages. */
const stormCpuS = 10

const [seed] = process.argv.slice(2)
assert(seed !== undefined, 'expected a seed')
const known = sets.flatMap(mutantsOf)
const names = Object.keys(stores) as StoreName[]

const root = mkdtempSync(join(tmpdir(), 'faultline-mutants-'))
try {
  const drawn: Mutant[] = []
  // The small stores come first. If one runs out of mutations, the larger ones make up for it.
  for (const [at, store] of names.entries())
    drawn.push(...(await draw(store, Math.ceil((mutantsInAll - drawn.length) / (names.length - at)))))
  save('tuning', known)
  save('held-out', drawn)
} finally {
  rmSync(root, { recursive: true })
}

function save(set: SetName, mutants: readonly Mutant[]): void {
  writeFileSync(fileOf(set), `${JSON.stringify(mutants, null, 2)}\n`)
}

async function draw(store: StoreName, count: number): Promise<Mutant[]> {
  const correct = join(root, store)
  stores[store].write(correct)
  assert(await passesWithoutFaults(correct), `the store ${store} must pass without a mutation`)
  const ofFiles = stores[store].files.map((file) => mutationsOf(file, readFileSync(join(correct, file), 'utf8')))
  const earlier = known.filter((each) => each.store === store)
  const unused = (await Promise.all(ofFiles))
    .flat()
    .filter(({ file, from, to }) => !earlier.some((each) => each.file === file && each.from === from && each.to === to))
  const edits = seededRandom(`${seed} ${store}`).shuffle(unused)
  const drawn: Mutant[] = []
  for (const [at, edit] of edits.entries()) {
    const mutant = { name: `${store}-${earlier.length + drawn.length + 1}`, store, ...edit }
    const project = join(root, `${store}-${at}`)
    writeMutant(mutant, project)
    if (await passesWithoutFaults(project)) drawn.push(mutant)
    if (drawn.length < count) continue
    console.log(`${store}: ${drawn.length} of the first ${at + 1} of ${edits.length} mutants pass without faults`)
    break
  }
  return drawn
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
