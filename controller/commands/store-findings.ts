/** Stores the findings that a command has seen outside of a campaign. Its name stands in for that of the campaign. */

import { rmSync } from 'node:fs'
import { basename } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { findingTitle } from '../../results/findings/advice.ts'
import { findingNamed } from '../../results/findings/causes.ts'
import type { Example, Finding } from '../../results/findings/finding.ts'
import { findingOf, isNamedAfter } from '../../results/findings/grouping.ts'
import type { FindingEvent } from '../../results/findings/life-cycle.ts'
import { hasName, isSame } from '../../results/findings/relation.ts'
import { failsOften, runsOf } from '../../results/findings/reproducers.ts'
import { shownBy, showsOtherCode } from '../../results/findings/shown-run.ts'
import { readFindings, record } from '../../results/findings/store.ts'
import { shows, soughtOf, type Wanted } from '../../results/findings/wanted.ts'
import { visible } from '../../results/format/html.ts'
import { outcomes } from '../../results/store/outcome.ts'
import { idOf } from '../investigate/ledger/rated-plan.ts'
import { exampleFrom, exampleOf, type Found } from '../investigate/shrink/example.ts'
import { keepingOthers } from '../investigate/try-plans.ts'
import { hasMoved, refutingTry } from '../investigate/verify/next.ts'
import { hasRepeated, sharedWith } from '../investigate/verify/other-failures.ts'
import { type Reproducer, reproducerOfFinding } from '../investigate/verify/reproducer.ts'
import { rateEvents } from '../investigate/verify/stored-rates.ts'
import { provedIn, type Verification } from '../investigate/verify/verify.ts'
import { definitionElsewhere } from '../planning/inputs/labels.ts'
import { definitionOf, systemNamed } from '../planning/inputs/parts.ts'
import { relocated } from '../planning/inputs/relocate.ts'
import type { FinishedRun } from '../run/parallel/finished-run.ts'
import { asWord } from '../run/parallel/planned-run.ts'

/** Collects the new findings that the tries of another one show. */
export class OtherFindings {
  /** For `Trials`. Keeps the first run of each. */
  readonly isKept: (finished: FinishedRun) => boolean
  readonly #root: string
  readonly #found: Found[] = []

  constructor(root: string, wanted: Wanted, print: (text: string) => void) {
    this.#root = root
    this.isKept = keepingOthers([wanted, ...readFindings(root)], (finished, failures) => {
      this.#found.push(...failures.map((failure) => ({ finished, failure })))
      for (const { signature, outcome, headline = finished.run } of failures)
        print(visible(`also found ${signature}: ${findingTitle({ ...headline, signature, outcome })}.`))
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

/**
 * Stores a failure that no campaign has seen as a new finding. A known finding gets the reproducer if it is better.
 * Returns the reproducer that the finding has now. `owner` is the finding from whose reproducer the example was made.
 */
export function storeExample(
  { finished: { plan, run }, failure }: Found,
  example: Example,
  { root, campaign, owner }: { root: string; campaign: string; owner?: Finding | undefined },
): Example {
  const known = owner ?? findingOf(failure, readFindings(root))
  // A run with a weaker outcome or a joined cause would show the finding less well.
  if (known !== undefined && known !== owner && !isNamedAfter(failure, known)) return known.example
  const { signature } = known ?? failure
  const runs = [{ ...run, group: asWord(plan.workload.name), failures: [failure] }]
  const failed: FindingEvent = { type: 'failed', campaign: { name: campaign, isFromCommand: true, runs, finished: 1 } }
  const stored = record(root, ...(known ? rateEvents(root, [known]) : [failed]), {
    type: 'reproduced',
    signature,
    example,
  })
  return findingNamed(stored, signature)?.example ?? example
}

/**
 * Stores the answer of `verify` if it is about the reproducer of a finding. An answer for other options says nothing
 * about those that campaigns use.
 */
export function storeAnswer(
  root: string,
  reproducers: readonly Reproducer[],
  verification: Pick<Verification, 'answer' | 'changes' | 'codeFingerprint'>,
): void {
  const { answer, changes } = verification
  const [given] = reproducers
  if (answer === 'undecided' || !given || given.isFromFile || Object.keys(changes).length > 0) return
  const { signature } = given.finding
  const plan = findingNamed(readFindings(root), signature)?.example.plan
  if (plan === undefined || !reproducers.some((each) => isDeepStrictEqual(relocated({ plan }, root).plan, each.plan)))
    return
  if (definitionElsewhere(root, given.plan)) return
  const by = { campaign: verifyName(), isFromCommand: true, runs: 0 }
  const definition = definitionOf(systemNamed(given.plan.system.name), given.plan.workload.name)
  record(
    root,
    answer === 'fixed'
      ? { type: 'fixed', signature, by: { ...by, ...provedIn(verification) } }
      : { type: 'unfixed', signature, by, definition },
  )
}

/** Lets a try describe its finding, if the run that does so now has other code. The reproducer stays. */
export async function storeNewest(root: string, finished: FinishedRun, signature: string): Promise<void> {
  const { plan, run } = finished
  const finding = findingNamed(readFindings(root), signature)
  const failure = finding && run.failures.find((each) => isSame(each, finding))
  if (!failure || !showsOtherCode(finding, root, run.codeFingerprint) || definitionElsewhere(root, plan)) return
  const { dir, mode = 'real' } = run
  const example =
    dir === undefined
      ? await exampleFrom(root, { finished, failure })
      : exampleOf({ ...finished, mode, dir }, soughtOf(failure))
  if (example) record(root, shownBy(finding, example, root))
}

/** The same for each failure of a verification. Tries with other options say nothing about those that campaigns use. */
export async function storeNewestOf(root: string, { changes, failure, named, others }: Verification): Promise<void> {
  if (Object.keys(changes).length > 0) return
  if (failure) await storeNewest(root, failure, named)
  for (const other of others) await storeNewest(root, other.made.finished, other.failure.signature)
}

/** Makes the failed try the reproducer of its finding, if the old reproducer now passes. */
export function storeMoved(root: string, given: Reproducer, verification: Verification): void {
  const { changes, failure, mode, named, now, used } = verification
  const stored = findingNamed(readFindings(root), named)
  const dir = failure?.run.dir
  const isRefuted = refutingTry(now) !== undefined
  const hasPassed = isRefuted || (mode === 'sim' && hasMoved(verification))
  if (Object.keys(changes).length > 0 || !hasPassed || !stored || !dir) return
  const own = reproducerOfFinding(root, stored)
  const found = failure.run.failures.find((each) => isSame(each, stored))
  // A search of this call may have given the finding a better reproducer.
  const passing = isRefuted ? [idOf(given), ...now.map(({ reproducer }) => reproducer)] : [idOf(used)]
  if (own === undefined || !passing.includes(idOf(own)) || found === undefined) return
  const example = exampleOf({ ...failure, mode, dir }, soughtOf(found))
  record(root, { type: 'outdated', signature: stored.signature, example })
  console.log(visible(`The reproducer of ${stored.signature} now passes, so the run ${example.run} takes its place.`))
}

/** Beside fewer tries without the named failure, another form of it is still taken for a symptom. */
const fewestTries = 5

/**
 * Groups the other failures of a verification into findings, as a campaign does. Each gets a try as its reproducer, with
 * the rate of the other tries, unless it has a good one. Returns these findings.
 */
export async function storeRemaining(root: string, verification: Verification): Promise<Finding[]> {
  const { answer, now, used } = verification
  const isApart = answer === 'fixed' || (answer === 'undecided' && now.length >= fewestTries)
  const others = verification.others.filter(
    ({ failure }) => outcomes[failure.outcome].exitCode === 1 && (isApart || !shows(failure, used.finding)),
  )
  if (others.length === 0) return []
  const signatures = others.map(({ failure }) => failure.signature)
  const runs = now.flatMap(({ finished: { plan, run }, seed }) => {
    const failures = run.failures.filter(({ signature }) => hasName(signature, ...signatures))
    return failures.length === 0 ? [] : { ...run, id: seed, group: asWord(plan.workload.name), failures }
  })
  const name = verifyName()
  const definition = definitionOf(systemNamed(used.plan.system.name), used.plan.workload.name)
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
    const finding = seen.find((each) => isSame(other.failure, each))
    if (finding === undefined) continue
    const { example: known, signature } = finding
    const measured = sharedWith(verification, other)
    const isWanted = known.run === undefined || (!failsOften(known) && measured && hasRepeated(verification, other))
    found.push(signature)
    if (!isWanted) continue
    const example = await exampleFrom(root, { ...other, finished: other.made.finished }, measured)
    if (example) record(root, { type: 'reproduced', signature, example })
  }
  const stored = readFindings(root)
  return found.flatMap((signature) => findingNamed(stored, signature) ?? [])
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
