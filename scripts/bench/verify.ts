/** Measures how often `verify` calls an unfixed bug fixed, and a true fix: `npm run bench:verify -- --help`. */
import { mkdtempDisposableSync, mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { Command, Option } from 'commander'
import { simulatedRuns } from '../../controller/campaign/schedule/planned-runs.ts'
import { focusedPlans } from '../../controller/investigate/shrink/focus.ts'
import { asIfReal } from '../../controller/investigate/trials.fixture.ts'
import {
  endingAtViolation,
  measuredTryOf,
  showing,
  type Tried,
  tryPlans,
  usualOverheadMs,
} from '../../controller/investigate/try-plans.ts'
import { seedsOf, untilFailure } from '../../controller/investigate/verify/edited-store.fixture.ts'
import { needsOf, type Reproducer } from '../../controller/investigate/verify/reproducer.ts'
import { Verifier } from '../../controller/investigate/verify/verifier.ts'
import { usualVerifyMs, type Verification, verify } from '../../controller/investigate/verify/verify.ts'
import { withChanges } from '../../controller/planning/inputs/read-plan.ts'
import { firstSeed, withSeed } from '../../controller/planning/inputs/seed.ts'
import { runSimulated, type SimulatedRun } from '../../controller/run/simulate/simulate.ts'
import type { Plan } from '../../nemesis/plan/plan.ts'
import { failuresOf } from '../../results/findings/failures.ts'
import type { Rate } from '../../results/findings/finding.ts'
import { withoutHits } from '../../results/findings/findings.ts'
import { type Sought, soughtOf } from '../../results/findings/wanted.ts'
import { wholeNumber } from './contenders.ts'
import { editsTable } from './verify-edits.ts'
import { falseFixesTable } from './verify-false-fixes.ts'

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
/** As many tries as the search spends on the rate of a real reproducer. */
const rateTries = 6
/** A plan becomes a reproducer if one of so many tries fails. */
const searchTries = 30

/** The first of its plans that fails is the reproducer. */
const kinds: Readonly<Record<string, { isMeasured: boolean; plansOf(found: Found): Plan[] }>> = {
  'unshrunk, only the failed run': { isMeasured: false, plansOf: () => [] },
  unshrunk: { isMeasured: true, plansOf: () => [] },
  focused: { isMeasured: true, plansOf: ({ focused }) => [focused] },
  'weak: focused and cut short': {
    isMeasured: true,
    plansOf: ({ focused }) => [2_000, 4_000, 6_000].map((durationMs) => ({ ...focused, durationMs })),
  },
}

interface Found {
  readonly sought: Sought
  readonly whole: Plan
  readonly run: SimulatedRun
  readonly focused: Plan
}

interface Case {
  readonly kind: string
  readonly unfixed: Verification
  readonly fixed: Verification
  /** The passes that it needed. */
  readonly needed: number
}

interface Options {
  readonly cases: number
  readonly only?: string
  readonly real: boolean
  readonly release?: string
  readonly projects?: string
  readonly shrinkFor?: string
  readonly verifyFor?: string
}

const program = new Command('npm run bench:verify --')
  .description('Verifies simulated reproducers of ten bugs, with the bug and after it was removed from the code.')
  .option('--cases <n>', 'cases for each bug and kind of reproducer', wholeNumber, 5)
  .addOption(
    new Option('--only <part>', 'the ten bugs, the edits of a Node.js store or false fixes that people write').choices([
      'bugs',
      'edits',
      'false-fixes',
    ]),
  )
  .option('--real', 'for `false-fixes`: use real processes, and only the bugs that they show soon', false)
  .option('--release <dir>', 'for `false-fixes`: the checkout whose command line is measured (default: this one)')
  .option('--projects <dir>', 'for `false-fixes`: keep the shrunk projects and all output there, and reuse them')
  .option('--shrink-for <duration>', 'for `false-fixes`: the limit of `shrink` (default: its own)')
  .option('--verify-for <duration>', 'for `false-fixes`: the limit of `verify` (default: its own)')
  .argument('[bugs...]', 'for `false-fixes`: bugs, cases such as no-sync/2, `true` or `false` (default: all)')
  .parse()
const { cases: casesEach, only, real, release, projects, shrinkFor, verifyFor } = program.opts<Options>()

using temporary = mkdtempDisposableSync(join(tmpdir(), 'faultline-bench-'))
const root = temporary.path
const isChosen = (part: string): boolean => only === undefined || only === part
const dirs = { release: resolve(release ?? join(import.meta.dirname, '../..')), projects: resolve(projects ?? root) }
if (isChosen('bugs')) console.log(`${tableOf(await casesOfBugs())}\n`)
if (isChosen('edits')) console.log(`${await editsTable(root, casesEach)}\n`)
if (isChosen('false-fixes'))
  console.log(await falseFixesTable(program.args, { ...dirs, isReal: real, shrinkFor, verifyFor }))

async function casesOfBugs(): Promise<Case[]> {
  const cases: Case[] = []
  for (const bug of bugs) {
    const found = await firstFailure(bug)
    for (const [kind, { isMeasured, plansOf }] of Object.entries(kinds)) {
      const reproducer = await reproducerOf(plansOf(found), found)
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
  return cases
}

async function firstFailure(bug: string): Promise<Found> {
  const seeds = simulatedRuns({ system, systemOptions: { bug }, durationMs, seed: firstSeed }, Number.POSITIVE_INFINITY)
  for (let at = 0; ; at++) {
    const { plan } = seeds.at(at)
    const run = await runSimulated(plan)
    const [failure] = failuresOf(system, run.outcome)
    if (failure === undefined) continue
    const sought = soughtOf(failure)
    // The search has needed so many runs, which decides the passes of a reproducer without a rate.
    const sightings = [{ ...withoutHits({ campaign: 'search', runs: at + 1 }, 'new'), hits: 1 }]
    return {
      sought: { ...sought, finding: { ...sought.finding, sightings } },
      run,
      whole: plan,
      focused: focusedPlans({ ...run, plan }, sought)[0] ?? plan,
    }
  }
}

/** Without a plan that fails, the whole plan is the reproducer. */
async function reproducerOf(plans: readonly Plan[], { sought, whole, run }: Found): Promise<Reproducer> {
  const base = { finding: sought.finding, title: '', mode: 'real', keepsSeed: false } as const
  for (const plan of plans) {
    const [hit] = (await tried({ ...base, plan, faults: [] }, 'search', { tries: searchTries, hits: 1 })).hits
    if (hit !== undefined) return { ...base, plan, ...needsOf({ evidence: [], ...hit }) }
  }
  return { ...base, plan: endingAtViolation(whole), ...needsOf({ ...run, plan: whole }) }
}

async function withRate(reproducer: Reproducer, name: string): Promise<Reproducer> {
  const { hits, tries } = await tried(reproducer, `rate ${name}`, { tries: rateTries, hits: rateTries })
  return {
    ...reproducer,
    rate: { hits: hits.length, tries },
    failedTries: hits.map((hit) => measuredTryOf(hit, reproducer.finding)),
  }
}

function tried(reproducer: Reproducer, name: string, most: Rate): Promise<Tried> {
  const nextSeed = seedsOf(name)
  const plans = Array.from({ length: most.tries }, () => withSeed(endingAtViolation(reproducer.plan), nextSeed()))
  return tryPlans(plans, asIfReal(), {
    isHit: showing(reproducer.finding),
    isOver: ({ hits }) => hits.length >= most.hits,
  })
}

/** The unfixed code has no time limit, so that each case can end in a wrong answer. */
async function verifiedTwice(reproducer: Reproducer, name: string): Promise<Omit<Case, 'kind'>> {
  const { needed } = new Verifier(reproducer, { trials: { ...asIfReal(), root }, nearby: 0 }).progress
  const withoutBug = { ...reproducer, plan: withChanges(reproducer.plan, { bug: '' }) }
  const mayFit = needed * (reproducer.plan.durationMs + usualOverheadMs) <= usualVerifyMs
  return {
    needed,
    unfixed: await verified(reproducer, `unfixed ${name}`, Number.POSITIVE_INFINITY),
    fixed: await verified(withoutBug, `fixed ${name}`, mayFit ? usualVerifyMs : 0),
  }
}

/** The tries are simulated, on the clock of real ones. The first failure decides the answer, and ends the command. */
async function verified(reproducer: Reproducer, name: string, forMs: number): Promise<Verification> {
  const decided = new AbortController()
  return verify(reproducer, {
    trials: { ...asIfReal(), root: mkdtempSync(join(root, 'case-')), signal: decided.signal },
    forMs,
    nearby: 0,
    nextSeed: seedsOf(name),
    onTry: untilFailure(decided),
  })
}

function shown({ answer, made: tries }: Verification): string {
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
    `| reproducer | cases | unfixed, called fixed | unfixed, undecided | median passes needed | true fix confirmed in 5 minutes |`,
    '|---|---|---|---|---|---|',
    ...rows,
  ].join('\n')
}
