/** Measures how often `verify` calls an unfixed bug fixed, and a true fix: `npm run bench:verify -- --help`. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Command } from 'commander'
import { simulatedRuns } from '../../controller/batch/planned-runs.ts'
import { endingAtViolation, showing, tryPlans } from '../../controller/batch/try-plans.ts'
import { focusedPlans } from '../../controller/findings/focus.ts'
import { firstSeed } from '../../controller/plan/seed.ts'
import { runSimulated } from '../../controller/simulate/simulate.ts'
import { withChanges } from '../../controller/verify/options.ts'
import { needsOf, type Reproducer } from '../../controller/verify/reproducer.ts'
import { Series } from '../../controller/verify/series.ts'
import { type Verification, verify } from '../../controller/verify/verify.ts'
import type { Plan } from '../../nemesis/plan.ts'
import { failuresOf } from '../../results/findings/failures.ts'
import { type Sought, soughtOf } from '../../results/findings/wanted.ts'
import { wholeNumber } from './contenders.ts'

const system = 'raft-kv-blind'
const bugs = [
  ...['append-no-prev-check', 'vote-no-log-check', 'leader-local-read', 'double-vote', 'vote-length-only'],
  ...[
    'commit-minority',
    'ack-before-commit',
    'ack-before-fsync',
    'commit-beyond-verified',
    'rpc-failure-counts-as-vote',
  ],
]
const durationMs = 12_000
/** As many tries as the search spends on the rate of a real reproducer, and about as many as fit into 5 minutes. */
const rateTries = 6
const fixTries = 15

const kinds = {
  'unshrunk, no rate': { isMeasured: false, planOf: ({ whole }: Found) => whole },
  unshrunk: { isMeasured: true, planOf: ({ whole }: Found) => whole },
  focused: { isMeasured: true, planOf: ({ focused }: Found) => focused },
  'weak: focused, cut to 3 s': {
    isMeasured: true,
    planOf: ({ focused }: Found) => ({ ...focused, durationMs: 3_000 }),
  },
}

interface Found {
  readonly sought: Sought
  readonly whole: Plan
  readonly focused: Plan
}

interface Case {
  readonly kind: string
  readonly unfixed: Verification
  readonly fixed: Verification
  /** The passes that it needed. */
  readonly needed: number
}

const program = new Command('npm run bench:verify --')
  .description('Verifies simulated reproducers of ten bugs, with the bug and after it was removed from the code.')
  .option('--cases <n>', 'cases for each bug and kind of reproducer', wholeNumber, 5)
  .parse()
const { cases: casesEach } = program.opts<{ cases: number }>()

const root = mkdtempSync(join(tmpdir(), 'faultline-bench-'))
try {
  const cases: Case[] = []
  for (const bug of bugs) {
    const found = await firstFailure(bug)
    for (const [kind, { isMeasured, planOf }] of Object.entries(kinds)) {
      const reproducer = await reproducerOf(planOf(found), found.sought)
      for (let at = 0; at < casesEach; at++) {
        const name = `${bug} ${kind} ${at}`
        const measured = isMeasured ? await withRate(reproducer, name) : reproducer
        const each = { kind, ...(await verifiedTwice(measured, name)) }
        const { hits = 0, tries = 0 } = measured.rate ?? {}
        console.error(
          `${name}: rate ${hits}/${tries}, needs ${each.needed}; unfixed ${shown(each.unfixed)}; fix ${shown(each.fixed)}`,
        )
        cases.push(each)
      }
    }
  }
  console.log(tableOf(cases))
} finally {
  rmSync(root, { recursive: true })
}

async function firstFailure(bug: string): Promise<Found> {
  const seeds = simulatedRuns({ system, systemOptions: { bug }, durationMs, seed: firstSeed }, Number.POSITIVE_INFINITY)
  for (let at = 0; ; at++) {
    const { plan } = seeds.planned(seeds.idAt(at))
    const run = await runSimulated(plan)
    const [failure] = failuresOf(system, run.outcome)
    if (failure === undefined) continue
    const sought = soughtOf(failure)
    return { sought, whole: plan, focused: focusedPlans({ ...run, plan }, sought)[0] ?? plan }
  }
}

/** A reproducer needs a failed run. If its plan has none within 50 seeds, the last run stands in. */
async function reproducerOf(plan: Plan, { finding }: Sought): Promise<Reproducer> {
  const base = { finding, title: '', mode: 'sim', plan: endingAtViolation(plan), keepsSeed: false, faults: [] } as const
  let last = base.plan
  await tryPlans(new Series(base, root).plans(seedsOf('first')), trialsIn(root), {
    isHit: showing(finding),
    isOver: ({ hits, tries }) => hits.length > 0 || tries >= 50,
    onTry: (finished) => {
      last = finished.plan
    },
  })
  return { ...base, ...needsOf(await runSimulated(last)) }
}

async function withRate(reproducer: Reproducer, name: string): Promise<Reproducer> {
  const { hits, tries } = await tryPlans(new Series(reproducer, root).plans(seedsOf(`rate ${name}`)), trialsIn(root), {
    isHit: showing(reproducer.finding),
    isOver: ({ tries }) => tries >= rateTries,
  })
  return { ...reproducer, rate: { hits: hits.length, tries } }
}

/** The unfixed code has no time limit, so that each case can end in a wrong answer. */
async function verifiedTwice(reproducer: Reproducer, name: string): Promise<Omit<Case, 'kind'>> {
  const { needed } = new Series(reproducer, root).standing()
  const withoutBug = { ...reproducer, plan: withChanges(reproducer.plan, { bug: '' }) }
  return {
    needed,
    unfixed: await verified(reproducer, `unfixed ${name}`, Number.POSITIVE_INFINITY),
    fixed: await verified(withoutBug, `fixed ${name}`, needed > fixTries ? 0 : fixTries),
  }
}

/** Each try takes 1 ms of the time limit. The first failure decides the answer, and ends the call. */
async function verified(reproducer: Reproducer, name: string, mostTries: number): Promise<Verification> {
  const decided = new AbortController()
  const own = mkdtempSync(join(root, 'case-'))
  let tries = 0
  return verify(reproducer, {
    trials: { root: own, signal: decided.signal, nowMs: () => tries },
    forMs: mostTries,
    nextSeed: seedsOf(name),
    onTry({ result }) {
      tries++
      if (result === 'failed') decided.abort()
    },
  }).finally(() => rmSync(own, { recursive: true }))
}

function trialsIn(root: string) {
  return { mode: 'sim', root, signal: new AbortController().signal } as const
}

function seedsOf(name: string): () => string {
  let count = 0
  return () => `${name} ${++count}`
}

function shown({ answer, tries }: Verification): string {
  return `${answer} after ${tries.length} (${tries.filter(({ reason }) => reason).length} not counted)`
}

function tableOf(cases: readonly Case[]): string {
  const rows = [...Map.groupBy(cases, ({ kind }) => kind), ['all', cases] as const].map(([kind, same]) => {
    const countOf = (code: 'unfixed' | 'fixed', answer: string): number =>
      same.filter((each) => each[code].answer === answer).length
    const needed = same.map((each) => each.needed).sort((a, b) => a - b)
    const unfixed = ['fixed', 'undecided'].map((answer) => countOf('unfixed', answer))
    const cells = [kind, same.length, ...unfixed, needed[needed.length >> 1], countOf('fixed', 'fixed')]
    return `| ${cells.join(' | ')} |`
  })
  return [
    `| reproducer | cases | unfixed, called fixed | unfixed, undecided | median passes needed | true fix confirmed in ${fixTries} tries |`,
    '|---|---|---|---|---|---|',
    ...rows,
  ].join('\n')
}
