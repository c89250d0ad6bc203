/** Stores the findings that a command has seen outside of a campaign. Its name stands in for that of the campaign. */

import { rmSync } from 'node:fs'
import { basename } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { findingTitle } from '../../results/findings/advice.ts'
import { findingNamed } from '../../results/findings/causes.ts'
import type { Example, Finding } from '../../results/findings/finding.ts'
import { findingOf, isNamedAfter } from '../../results/findings/grouping.ts'
import type { FindingEvent } from '../../results/findings/life-cycle.ts'
import { isSame } from '../../results/findings/relation.ts'
import { runsOf } from '../../results/findings/reproducers.ts'
import { shownBy, showsOtherCode } from '../../results/findings/shown-run.ts'
import { readFindings, record } from '../../results/findings/store.ts'
import { shows, soughtOf, type Wanted } from '../../results/findings/wanted.ts'
import { visible } from '../../results/format/html.ts'
import { exampleFrom, exampleOf, type Found } from '../investigate/shrink/example.ts'
import { keepingOthers } from '../investigate/try-plans.ts'
import type { Reproducer } from '../investigate/verify/reproducer.ts'
import { rateEvents, storeRates } from '../investigate/verify/stored-rates.ts'
import { confirmedIn, type Verification } from '../investigate/verify/verify.ts'
import { definitionElsewhere } from '../planning/inputs/labels.ts'
import { definitionOf, systemNamed } from '../planning/inputs/parts.ts'
import { relocated } from '../planning/inputs/relocate.ts'
import type { FinishedRun } from '../run/parallel/finished-run.ts'
import { asWord } from '../run/parallel/planned-run.ts'
import { isInterrupted } from '../terminal/interrupt.ts'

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
    for (const other of this.#found.splice(0)) {
      const example = await exampleOfTry(this.#root, other)
      if (example !== undefined) storeExample(other, example, { root: this.#root, campaign })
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
  const { signature, outcome } = known ?? failure
  const runs = [{ ...run, group: asWord(plan.workload.name), failures: [failure] }]
  const failed: FindingEvent = { type: 'failed', campaign: { name: campaign, isFromCommand: true, runs, finished: 1 } }
  const before = known ? rateEvents(root, [known]) : [failed]
  const stored = record(root, ...before, { type: 'reproduced', signature, outcome, example })
  return findingNamed(stored, signature)?.example ?? example
}

/** Stores what `verify` has seen. Returns the findings of its other failures. */
export async function storeVerification(
  root: string,
  reproducer: Reproducer,
  verification: Verification,
): Promise<Finding[]> {
  const { changes, failure, others } = verification
  // Tries with other options say nothing about those that campaigns use.
  const hasOwnOptions = Object.keys(changes).length === 0
  if (hasOwnOptions) storeAnswer(root, reproducer, verification)
  if (hasOwnOptions && failure) await storeNewest(root, failure, reproducer.finding.signature)
  const found = [...others].flatMap(([signature, { finished }]) => {
    const other = finished.run.failures.find((each) => each.signature === signature)
    // Another form of a bug that still fails is no further finding.
    return other && !(failure && shows(other, reproducer.finding)) ? { finished, failure: other } : []
  })
  const findings = await storeOthers(root, found, reproducer)
  for (const other of hasOwnOptions ? found : []) await storeNewest(root, other.finished, other.failure.signature)
  const needed = [...runsOf(readFindings(root)), basename(failure?.run.dir ?? '')]
  for (const { dir } of [...others.values()].map(({ finished }) => finished.run))
    if (dir !== undefined && !needed.includes(basename(dir))) rmSync(dir, { recursive: true, force: true })
  storeRates(root)
  return findings
}

/** Stores the answer if it is about the reproducer of a finding. If only another plan fails, that run becomes the reproducer. */
function storeAnswer(root: string, reproducer: Reproducer, verification: Verification): void {
  const { answer, failure, hasMoved } = verification
  const { finding, mode, plan } = reproducer
  const { signature } = finding
  const stored = findingNamed(readFindings(root), signature)?.example.plan
  const isOwn = stored !== undefined && isDeepStrictEqual(relocated({ plan: stored }, root).plan, plan)
  if (answer === 'undecided' || !isOwn || definitionElsewhere(root, plan)) return
  const by = { campaign: verifyName(), isFromCommand: true, runs: 0 }
  const definition = definitionOf(systemNamed(plan.system.name), plan.workload.name)
  if (answer === 'fixed') record(root, { type: 'fixed', signature, by: { ...by, ...confirmedIn(verification) } })
  else record(root, { type: 'unfixed', signature, by, definition })
  const dir = failure?.run.dir
  const found = failure?.run.failures.find((each) => isSame(each, finding))
  if (!hasMoved || !failure || !dir || !found) return
  const example = exampleOf({ ...failure, mode, dir }, soughtOf(found))
  record(root, { type: 'outdated', signature, example })
  console.log(visible(`The reproducer of ${signature} now passes, so the run ${example.run} takes its place.`))
}

/** Lets a try describe its finding, if the run that does so now has other code. The reproducer stays. */
async function storeNewest(root: string, finished: FinishedRun, signature: string): Promise<void> {
  const { plan, run } = finished
  const finding = findingNamed(readFindings(root), signature)
  const failure = finding && run.failures.find((each) => isSame(each, finding))
  if (!failure || !showsOtherCode(finding, root, run.codeFingerprint) || definitionElsewhere(root, plan)) return
  const { dir, mode = 'real' } = run
  const example =
    dir === undefined
      ? await exampleOfTry(root, { finished, failure })
      : exampleOf({ ...finished, mode, dir }, soughtOf(failure))
  if (example) record(root, shownBy(finding, example, root))
}

/** Groups these failures into findings, as a campaign does. A new finding gets its try as the reproducer. */
async function storeOthers(root: string, found: readonly Found[], { plan }: Reproducer): Promise<Finding[]> {
  if (found.length === 0) return []
  const runs = [...Map.groupBy(found, ({ finished }) => finished)].map(([finished, same]) => ({
    ...finished.run,
    id: finished.plan.seed,
    group: asWord(finished.plan.workload.name),
    failures: same.map(({ failure }) => failure),
  }))
  const definition = definitionOf(systemNamed(plan.system.name), plan.workload.name)
  const by = { name: verifyName(), startedAt: new Date().toISOString(), isFromCommand: true }
  const stored = record(root, { type: 'remained', campaign: { ...by, runs, finished: runs.length, definition } })
  const findings: Finding[] = []
  for (const other of found) {
    const finding = stored.find((each) => each.sightings.at(-1)?.campaign === by.name && isSame(other.failure, each))
    const example = finding && finding.example.run === undefined && (await exampleOfTry(root, other))
    if (example) record(root, { type: 'reproduced', signature: finding.signature, example })
    if (finding) findings.push(finding)
  }
  return findings
}

/** After Ctrl-C, the try is stored at once. */
function exampleOfTry(root: string, found: Found): Promise<Example | undefined> {
  return exampleFrom(root, found, isInterrupted() ? AbortSignal.abort() : new AbortController().signal)
}

function verifyName(): string {
  return `verify ${new Date().toISOString()}`
}
