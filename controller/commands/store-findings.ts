/** Stores the findings that a command has seen outside of a campaign. Its name stands in for that of the campaign. */
import { rmSync } from 'node:fs'
import { basename } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { UsageError } from '../../cluster/base/usage.ts'
import { findingNamed, isAmong } from '../../results/findings/causes.ts'
import type { RunFailure } from '../../results/findings/failures.ts'
import type { Example, Finding } from '../../results/findings/finding.ts'
import { failuresIn, findingOf, isNamedAfter, isOwn } from '../../results/findings/grouping.ts'
import type { FindingEvent } from '../../results/findings/life-cycle.ts'
import { failsOften, runsOf } from '../../results/findings/reproducers.ts'
import { readFindings, record } from '../../results/findings/store.ts'
import { shows, soughtOf, type Wanted } from '../../results/findings/wanted.ts'
import { visible } from '../../results/report/wording/html.ts'
import { readWithoutHistory } from '../../results/store/load.ts'
import { outcomes } from '../../results/store/outcome.ts'
import { passesNeeded } from '../investigate/shrink/chance.ts'
import { exampleOf, realExample, simulatedExample } from '../investigate/shrink/example.ts'
import type { Shrunk } from '../investigate/shrink/shrink.ts'
import { failedTryOf, keepingOthers, type Trials, tryPlans } from '../investigate/try-plans.ts'
import { drawnFrom, hasKind } from '../investigate/verify/comparison.ts'
import type { Made } from '../investigate/verify/experiments.ts'
import { judged } from '../investigate/verify/judged.ts'
import { hasMoved } from '../investigate/verify/next.ts'
import { lastSeedOf, planOfTry, randomSeed } from '../investigate/verify/plans.ts'
import { idOf, type Reproducer, reproducerOfFinding } from '../investigate/verify/reproducer.ts'
import type { OtherFailure, Verification } from '../investigate/verify/verify.ts'
import { systemNamed } from '../planning/inputs/parts.ts'
import { relocated } from '../planning/inputs/relocate.ts'
import type { FinishedRun } from '../run/parallel/finished-run.ts'
import { asWord } from '../run/parallel/planned-run.ts'
import { runSimulated, type SimulatedRun } from '../run/simulate/simulate.ts'

/** Collects the new findings that the tries of another one show. */
export class OtherFindings {
  /** For `Trials`. Keeps the first run of each. */
  readonly isKept: (finished: FinishedRun) => boolean
  readonly #root: string
  readonly #found: Failed[] = []

  constructor(root: string, wanted: Wanted, print: (text: string) => void) {
    this.#root = root
    this.isKept = keepingOthers([wanted, ...readFindings(root)], (finished, failures) => {
      this.#found.push(...failures.map((failure) => ({ finished, failure })))
      for (const { signature, headline = finished.run } of failures)
        print(visible(`also found ${signature}: ${headline.cause}`))
    })
  }

  /** Stores each with its run as the reproducer. */
  async store(campaign: string): Promise<void> {
    const root = this.#root
    for (const other of this.#found.splice(0)) {
      const example = await exampleFrom(root, other)
      if (example !== undefined) storeExample(other, example, { root, campaign })
    }
  }
}

interface Failed {
  readonly finished: FinishedRun
  readonly failure: RunFailure
}

/**
 * Stores a failure that no campaign has seen as a new finding. A known finding gets the reproducer if it is better.
 * Returns the reproducer that the finding has now.
 */
export function storeExample(
  { finished: { plan, run }, failure }: Failed,
  example: Example,
  { root, campaign }: { root: string; campaign: string },
): Example {
  const known = findingOf(failure, readFindings(root))
  // A run with a weaker outcome or a joined cause would show the finding less well.
  if (known !== undefined && !isNamedAfter(failure, known)) return known.example
  const { signature } = known ?? failure
  const runs = [{ ...run, group: asWord(plan.workload.name), failures: [failure] }]
  const failed: FindingEvent = { type: 'failed', campaign: { name: campaign, isFromCommand: true, runs, finished: 1 } }
  const stored = record(root, ...(known ? [] : [failed]), { type: 'reproduced', signature, example })
  return findingNamed(stored, signature)?.example ?? example
}

/**
 * Stores the answer of `verify` if it is about the reproducer of a finding. An answer for other options says nothing
 * about those that campaigns use.
 */
export function storeAnswer(
  root: string,
  reproducers: readonly Reproducer[],
  { answer, changes }: Pick<Verification, 'answer' | 'changes'>,
): void {
  const [given] = reproducers
  if (answer === 'undecided' || !given || given.isFromFile || Object.keys(changes).length > 0) return
  const { signature } = given.finding
  const plan = findingNamed(readFindings(root), signature)?.example.plan
  if (plan === undefined || !reproducers.some((each) => isDeepStrictEqual(relocated({ plan }).plan, each.plan))) return
  const by = { campaign: verifyName(), isFromCommand: true, runs: 0 }
  const definition = systemNamed(given.plan.system.name).fieldHashes
  record(root, answer === 'fixed' ? { type: 'fixed', signature, by } : { type: 'unfixed', signature, definition })
}

/** What `verify` has left when it has answered. */
export interface Afterwards {
  readonly trials: Omit<Trials, 'mode'>
  readonly forMs: number
  readonly print: (text: string) => void
}

/** Makes the failed try the reproducer of its finding, if the old reproducer now passes. */
export function storeMoved(verification: Verification, afterwards: Afterwards): void {
  const { root } = afterwards.trials
  const { changes, failure, mode, named, used } = verification
  const stored = findingNamed(readFindings(root), named)
  const dir = failure?.run.dir
  if (mode === 'real' || Object.keys(changes).length > 0 || !hasMoved(verification) || !stored || !dir) return
  const own = reproducerOfFinding(root, stored)
  const found = failuresIn(failure.run).find((each) => isOwn(each, stored))
  if (own === undefined || idOf(own) !== idOf(used) || found === undefined) return
  replaceReproducer(stored, exampleOf({ ...failure, mode, dir }, soughtOf(found)), afterwards)
}

function replaceReproducer({ signature }: Finding, example: Example, { print, trials }: Afterwards): void {
  record(trials.root, { type: 'outdated', signature, example })
  print(`The reproducer of ${signature} now passes, so the run ${example.run} takes its place.`)
}

/** Beside fewer tries without the named failure, another form of it is still taken for a symptom. */
const fewestTries = 5

/**
 * Groups the other failures of a verification into findings, as a campaign does. Each gets a try as its reproducer, with
 * the rate of the other tries, unless it has a good one. Returns these findings.
 */
export async function storeRemaining(verification: Verification, afterwards: Afterwards): Promise<Finding[]> {
  const { root } = afterwards.trials
  const { answer, now, used } = verification
  const isApart = answer === 'fixed' || (answer === 'undecided' && now.length >= fewestTries)
  const others = verification.others.filter(
    ({ failure }) => outcomes[failure.outcome].exitCode === 1 && (isApart || !shows(failure, used.finding)),
  )
  if (others.length === 0) return []
  const signatures = others.map(({ failure }) => failure.signature)
  const runs = now.flatMap(({ finished: { plan, run }, seed }) => {
    const failures = failuresIn(run).filter(({ signature }) => isAmong(signature, signatures))
    return failures.length === 0 ? [] : { ...run, id: seed, group: asWord(plan.workload.name), failures }
  })
  const [name, definition] = [verifyName(), systemNamed(used.plan.system.name).fieldHashes]
  const campaign = {
    name,
    startedAt: new Date().toISOString(),
    isFromCommand: true,
    runs,
    finished: now.length,
    definition,
  }
  const seen = record(root, { type: 'remained', campaign }).filter(
    ({ sightings }) => sightings.at(-1)?.campaign === name,
  )
  const found: string[] = []
  for (const other of others) {
    const finding = seen.find((each) => isOwn(other.failure, each))
    if (finding === undefined) continue
    const { example: known, signature } = finding
    const measured = measuredIn(verification, other)
    const isWanted = known.run === undefined || (!failsOften(known) && measured?.rate?.hits)
    found.push(signature)
    if (!isWanted && !(await isOutdated(finding, verification, afterwards))) continue
    const example = await exampleFrom(root, { ...other, finished: other.made.finished }, measured)
    if (example && isWanted) record(root, { type: 'reproduced', signature, example })
    else if (example) replaceReproducer(finding, example, afterwards)
  }
  const stored = readFindings(root)
  return found.flatMap((signature) => findingNamed(stored, signature) ?? [])
}

/** The most passes after which a reproducer counts as outdated. A rare one may only have been lucky. */
const mostRechecks = 8

/**
 * Whether a confirmed fix has also made the simulated reproducer of a remaining failure pass. Two bugs can have one name,
 * and the next call would then prove the fix of the wrong one.
 */
async function isOutdated(finding: Finding, verification: Verification, afterwards: Afterwards): Promise<boolean> {
  const { answer, changes, mode, now, plan, used } = verification
  const own = reproducerOfFinding(afterwards.trials.root, finding)
  if (answer !== 'fixed' || Object.keys(changes).length > 0 || mode === 'real' || own?.mode !== mode) return false
  const hasJustFailed =
    idOf({ ...own, finding: used.finding }) === plan.id &&
    drawnFrom(now, plan.id).some((each) => hasKind(each, finding.signature))
  // The finding may stem from a definition that has moved since.
  if (hasJustFailed || own.plan.system.name !== used.plan.system.name) return false
  const times = Math.min(mostRechecks, own.rate?.hits ? passesNeeded(own.rate) : mostRechecks)
  const seeds = [lastSeedOf(own.plan), ...Array.from({ length: times - 1 }, randomSeed)]
  try {
    const { hits, tries } = await tryPlans(
      seeds.map((seed) => planOfTry(own, {}, seed)),
      { ...afterwards.trials, mode, isKept: () => false },
      {
        forMs: afterwards.forMs,
        isHit: (finished) => judged(own, finished).result !== 'passed',
        isOver: (tried) => tried.hits.length > 0,
      },
    )
    return hits.length === 0 && tries === times
  } catch (error) {
    // The plan may need an operation or a fault that the definition no longer has.
    if (error instanceof UsageError) return false
    throw error
  }
}

/** Removes the real tries of other failures that no finding has taken as its reproducer. */
export function removeUncited(root: string, { failure, others }: Verification): void {
  const needed = [...runsOf(readFindings(root)), basename(failure?.run.dir ?? '')]
  for (const { dir } of others.map(({ made }) => made.finished.run))
    if (dir !== undefined && !needed.includes(basename(dir))) rmSync(dir, { recursive: true, force: true })
}

function verifyName(): string {
  return `verify ${new Date().toISOString()}`
}

/** The try itself was chosen because it failed, so it is no part of the rate. */
function measuredIn({ now, plan, used }: Verification, { failure, made }: OtherFailure): Shrunk | undefined {
  const drawn = now.filter(({ isExact, reproducer }) => reproducer === plan.id && !isExact)
  if (!drawn.includes(made) || drawn.length === 1 || plan.isBranch) return undefined
  const tries = drawn.filter((each) => each !== made)
  const isHit = (each: Made): boolean => hasKind(each, failure.signature)
  const failedTries = tries.flatMap((each) => (each.failures.length > 0 ? failedTryOf(each.finished, isHit(each)) : []))
  return {
    rate: { hits: tries.filter(isHit).length, tries: tries.length },
    failedTries,
    experiments: [],
    keepsSeed: used.keepsSeed,
  }
}

/** The simulated tries that have run again with their messages. One of them may show several findings. */
const recordings = new WeakMap<FinishedRun, SimulatedRun>()

async function exampleFrom(
  root: string,
  { finished, failure }: Failed,
  measured?: Shrunk,
): Promise<Example | undefined> {
  const { plan, run } = finished
  const asItIs = { trials: { mode: run.mode ?? 'real', root, signal: new AbortController().signal }, forMs: 0 }
  if (run.dir !== undefined) return realExample({ ...readWithoutHistory(run.dir), measured }, soughtOf(failure), asItIs)
  const recorded = recordings.get(finished) ?? (await runSimulated(plan))
  recordings.set(finished, recorded)
  return simulatedExample({ plan, repeat: undefined, recorded, measured }, soughtOf(failure), asItIs)
}
