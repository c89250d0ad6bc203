/**
 * The law of the sentences: each node, term, role, time and count that a failure states agrees with the records of its run.
 * So does each role, term, commit index and log in the page's panel of nodes.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { seededRandom } from '../../cluster/base/random.ts'
import { projectWith } from '../../cluster/definitions/project/project.fixture.ts'
import { checkedPlan, readPlan } from '../../controller/planning/inputs/read-plan.ts'
import { planOf } from '../../controller/planning/planner/planner.ts'
import { runSimulated } from '../../controller/run/simulate/simulate.ts'
import type { Plan } from '../../nemesis/plan/plan.ts'
import { raftData } from '../../results/analysis/raft/sources.ts'
import { outcomes } from '../../results/store/outcome.ts'
import { testSeed } from '../../scripts/test-seed.ts'
import { definition } from '../false-fixes/project.ts'
import { mutantsOf, sets, writeMutant } from '../mutants/mutants.ts'
import { judgedPanel } from './node-panel.fixture.ts'
import { judged, type Recorded, recorded, sentencesAbout, sentencesOf } from './sentences.fixture.ts'

const projects = mkdtempSync(join(tmpdir(), 'faultline-sentences-'))
afterAll(() => rmSync(projects, { recursive: true }))

const seedsPerMutant = 4
const harmful = sets.flatMap(mutantsOf).filter(({ harmless }) => !harmless)
/** All of them take over an hour, so the seed of the tests draws a few. */
const mutants =
  process.env.FAULTLINE_MUTANTS === 'all' ? harmful : seededRandom(`${testSeed}`).shuffle(harmful).slice(0, 5)

test.for([
  'own-vote-not-recorded',
  'stepdown-drops-uncommitted',
  'duplicate-batch-not-counted',
  'short-write-kept',
  'failed-sync-repeated',
])(
  'the sentences about %s are true, and the law refutes another time, term or node',
  { tags: ['slow'] },
  async (bug) => {
    const plan = readPlan(join(import.meta.dirname, `../pipelined/plans/${bug}.json`), { mode: 'sim' })
    const seen = await recorded(plan)
    expectTrueAndRefutable(sentencesOf(seen), seen)
    expect(panelOf(plan, seen).falsehoods.slice(0, 3)).toEqual([])
  },
)

test('each of several failures has true sentences, and a late request for a vote makes no leader a candidate', {
  tags: ['slow'],
}, async () => {
  const read = (file: string): string => readFileSync(join(import.meta.dirname, file), 'utf8')
  const crash = 'if (log.length > prevLogIndex + 1 + firstNew) waiting.get(log.at(-1)).foo.bar\n'
  const queue = 'new Promise((resolve) => setTimeout(resolve, 100 * peers.indexOf(peer)))'
  // This store crashes when it replaces entries, and asks its second peer for a vote only 100 ms after the first.
  const code = read('../../docs/example/raft.mjs')
    .replace('log.length = prevLogIndex + 1 + firstNew', `${crash}$&`)
    .replace("call(peer, '/vote', request)", `${queue}.then(() => $&)`)
  const project = projectWith({ 'raft.mjs': code, 'raft.yaml': read('../../docs/example/raft.yaml') })
  const stored = JSON.parse(read('isolated-leaders.json'))
  const plan = checkedPlan(
    { ...stored, system: { ...stored.system, name: join(project, 'raft.yaml') } },
    { mode: 'sim' },
  )
  const seen = await recorded(plan)
  const { failures } = seen.run.outcome
  expect(failures.length).toBeGreaterThan(1)
  expectTrueAndRefutable(sentencesOf(seen), seen)
  for (const failure of failures)
    expect(
      sentencesAbout(failure, seen).some((text) => judged(text, seen).claims > 0),
      failure.id,
    ).toBe(true)

  const { claims, falsehoods } = panelOf(plan, seen)
  expect([falsehoods.slice(0, 3), claims > 500]).toEqual([[], true])
  // A panel that takes each request for that of a new process shows the last one as the present state.
  const deaths = seen.messages.flatMap(({ from, raft, sent }) =>
    raft?.kind === 'vote' ? { node: from, timeUs: sent.timeUs } : [],
  )
  const rewound = judgedPanel(seen, { unclear: [], wipes: [], deaths })
  expect(rewound.falsehoods).toContainEqual(expect.stringContaining('has the role "candidate"'))
})

test.for(mutants)(
  'the sentences and the panel of the first failed run of $name are true',
  { tags: ['long'], timeout: 600_000 },
  async (mutant, { annotate, skip }) => {
    writeMutant(mutant, join(projects, mutant.name))
    const plan = await firstFailing(join(projects, mutant.name, definition))
    if (plan === undefined) return skip(`none of ${seedsPerMutant} runs has a failure that can be compared`)
    const seen = await recorded(plan)
    const results = sentencesOf(seen).map((sentence) => judged(sentence, seen))
    const claims = results.reduce((sum, each) => sum + each.claims, 0)
    const panel = panelOf(plan, seen)
    await annotate(`${claims} claims in ${results.length} sentences, and ${panel.claims} in the panel`)
    expect([...results, panel].flatMap(({ falsehoods }) => falsehoods.slice(0, 3))).toEqual([])
    expect(claims).toBeGreaterThan(0)
  },
)

function expectTrueAndRefutable(sentences: readonly string[], seen: Recorded): void {
  const falsehoodsIn = (texts: readonly string[]) => texts.flatMap((text) => judged(text, seen).falsehoods)
  expect(falsehoodsIn(sentences)).toEqual([])
  const changes = [
    [/(?<=^|[Aa]t |[Ff]rom )(\d+\.\d{3})/, '9$1'],
    [/(?<=term )(\d+)/, '9$1'],
    [/\bn\d\b/, 'n9'],
    [/(?<=sent n\d |returned )([\d,]+)/, '9$1'],
    [/(?<=threw |failed with )E[A-Z]+/, 'EPERM'],
  ] as const
  const changed = changes.flatMap(([pattern, to]) => sentences.map((text) => text.replace(pattern, to)))
  const wrong = changed.filter((text) => !sentences.includes(text))
  expect(wrong.length).toBeGreaterThan(3)
  expect(wrong.filter((text) => falsehoodsIn([text]).length === 0)).toEqual([])
}

/** The page has no panel if the audit has not read the messages as those of Raft. */
function panelOf(plan: Plan, seen: Recorded): ReturnType<typeof judgedPanel> {
  const sources = raftData({ ...seen.run, plan })
  return sources ? judgedPanel(seen, sources) : { falsehoods: [], claims: 0 }
}

/** A node that runs away could stop this thread, so the search has its own processes, and such a run is left out. */
async function firstFailing(system: string): Promise<Plan | undefined> {
  for (let seed = 1; seed <= seedsPerMutant; seed++) {
    const plan = planOf({ system, seed: `v6-${seed}`, isSimulated: true, durationMs: 10_000, nodes: 3 })
    const { cutoff, outcome } = await runSimulated(plan)
    if (outcomes[outcome.outcome].exitCode === 1 && outcome.outcome !== 'runaway' && !cutoff) return plan
  }
  return undefined
}
