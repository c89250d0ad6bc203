/** Replaces the mutants of some stores in both sets, and prints none: `node scripts/bench/mutants-draw.ts SEED STORE...`. */

import assert from 'node:assert'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { definition } from '../../calibration/false-fixes/project.ts'
import { fileOf, type Mutant, mutantsOf, sets, writeMutant } from '../../calibration/mutants/mutants.ts'
import { mutationsOf } from '../../calibration/mutants/mutate.ts'
import { type StoreName, stores } from '../../calibration/mutants/stores.ts'
import { seededRandom } from '../../cluster/base/random.ts'
import { planOf } from '../../controller/planning/planner/planner.ts'
import { Interrupted, runSimulated } from '../../controller/run/simulate/simulate.ts'
import { cpuSeconds } from './cpu-time.ts'

const mutantsEach = 30
/** A run usually takes a second. One that takes this long is a storm of messages. */
const stormCpuS = 10

const [seed, ...names] = process.argv.slice(2)
const isStore = (name: string): name is StoreName => Object.hasOwn(stores, name)
assert(names.length > 0 && names.every(isStore), `expected a seed, and some of ${Object.keys(stores).join(', ')}`)

const root = mkdtempSync(join(tmpdir(), 'faultline-mutants-'))
try {
  for (const store of names) {
    const drawn = await draw(store)
    for (const [turn, set] of sets.entries()) {
      const kept = mutantsOf(set).filter((each) => each.store !== store)
      const added = drawn.filter((_mutant, at) => at % sets.length === turn)
      writeFileSync(fileOf(set), `${JSON.stringify([...kept, ...added], null, 2)}\n`)
    }
  }
} finally {
  rmSync(root, { recursive: true })
}

async function draw(store: StoreName): Promise<Mutant[]> {
  const correct = join(root, store)
  stores[store].write(correct)
  assert(await passesWithoutFaults(correct), `the store ${store} must pass without a mutation`)
  const ofFiles = stores[store].files.map((file) => mutationsOf(file, readFileSync(join(correct, file), 'utf8')))
  const edits = seededRandom(`${seed} ${store}`).shuffle((await Promise.all(ofFiles)).flat())
  const drawn: Mutant[] = []
  for (const [at, edit] of edits.entries()) {
    const mutant = { name: `${store}-${drawn.length + 1}`, store, ...edit }
    const project = join(root, `${store}-${at}`)
    writeMutant(mutant, project)
    if (await passesWithoutFaults(project)) drawn.push(mutant)
    if (drawn.length < mutantsEach) continue
    console.log(`${store}: ${drawn.length} of the first ${at + 1} of ${edits.length} mutants pass without faults`)
    break
  }
  return drawn
}

async function passesWithoutFaults(project: string): Promise<boolean> {
  const usual = planOf({ system: join(project, definition), seed: 'v5-1', faults: [], nodes: 3, clients: 3 })
  const workload = { ...usual.workload, options: { ...usual.workload.options, rate: 15 } }
  const plan = { ...usual, workload, durationMs: 2000, recoveryMs: 3000, prefersLeader: true }
  const storm = new AbortController()
  const untilS = cpuSeconds() + stormCpuS
  const onProgress = (): void => {
    if (cpuSeconds() > untilS) storm.abort()
  }
  const options = { repeats: 'never', isDiscarded: true, signal: storm.signal, onProgress } as const
  try {
    return (await runSimulated(plan, options)).outcome.outcome === 'valid'
  } catch (error) {
    if (error instanceof Interrupted) return false
    throw error
  }
}
