/** The law of the sentences: each node, term, role, time and count that a failure states agrees with the records of its run. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { seededRandom } from '../../cluster/base/random.ts'
import { readPlan } from '../../controller/planning/inputs/read-plan.ts'
import { planOf } from '../../controller/planning/planner/planner.ts'
import { runSimulated } from '../../controller/run/simulate/simulate.ts'
import type { Plan } from '../../nemesis/plan/plan.ts'
import { outcomes } from '../../results/store/outcome.ts'
import { testSeed } from '../../scripts/test-seed.ts'
import { definition } from '../false-fixes/project.ts'
import { mutantsOf, sets, writeMutant } from '../mutants/mutants.ts'
import { judged, recorded, sentencesOf } from './sentences.fixture.ts'

const projects = mkdtempSync(join(tmpdir(), 'faultline-sentences-'))
afterAll(() => rmSync(projects, { recursive: true }))

const seedsPerMutant = 4
const harmful = sets.flatMap(mutantsOf).filter(({ harmless }) => !harmless)
/** All of them take over an hour, so the seed of the tests draws a few. */
const mutants =
  process.env.FAULTLINE_MUTANTS === 'all' ? harmful : seededRandom(`${testSeed}`).shuffle(harmful).slice(0, 5)

test.for(['own-vote-not-recorded', 'stepdown-drops-uncommitted', 'duplicate-batch-not-counted'])(
  'the sentences about %s are true, and the law refutes another time, term or node',
  { tags: ['slow'] },
  async (bug) => {
    const seen = await recorded(readPlan(join(import.meta.dirname, `../pipelined/plans/${bug}.json`), { mode: 'sim' }))
    const sentences = sentencesOf(seen)
    const falsehoodsIn = (texts: string[]) => texts.flatMap((text) => judged(text, seen).falsehoods)
    expect(falsehoodsIn(sentences)).toEqual([])
    const changed = [
      [/(?<=[Aa]t |[Ff]rom )(\d+\.\d{3})/, '9$1'],
      [/(?<=term )(\d+)/, '9$1'],
      [/\bn\d\b/, 'n9'],
      [/(?<=sent n\d )([\d,]+)/, '9$1'],
    ].flatMap(([pattern, to]) => sentences.map((text) => text.replace(pattern!, to as string)))
    const wrong = changed.filter((text) => !sentences.includes(text))
    expect(wrong.length).toBeGreaterThan(3)
    expect(wrong.filter((text) => falsehoodsIn([text]).length === 0)).toEqual([])
  },
)

test.for(mutants)(
  'the sentences about the first failure of $name are true',
  { tags: ['long'], timeout: 600_000 },
  async (mutant, { annotate, skip }) => {
    writeMutant(mutant, join(projects, mutant.name))
    const plan = await firstFailing(join(projects, mutant.name, definition))
    if (plan === undefined) return skip(`none of ${seedsPerMutant} runs has a failure that can be compared`)
    const seen = await recorded(plan)
    const results = sentencesOf(seen).map((sentence) => judged(sentence, seen))
    const claims = results.reduce((sum, each) => sum + each.claims, 0)
    await annotate(`${claims} claims in ${results.length} sentences`)
    expect(results.flatMap(({ falsehoods }) => falsehoods)).toEqual([])
    expect(claims).toBeGreaterThan(0)
  },
)

/** A node that runs away could stop this thread, so the search has its own processes, and such a run is left out. */
async function firstFailing(system: string): Promise<Plan | undefined> {
  for (let seed = 1; seed <= seedsPerMutant; seed++) {
    const plan = planOf({ system, seed: `v6-${seed}`, isSimulated: true, durationMs: 10_000, nodes: 3 })
    const { cutoff, outcome } = await runSimulated(plan)
    if (outcomes[outcome.outcome].exitCode === 1 && outcome.outcome !== 'runaway' && !cutoff) return plan
  }
  return undefined
}
