/** Stores the tries of a real `replay` in the ledger, from which `verify` takes its rates. */

import { resolve } from 'node:path'
import { findingNamed } from '../../../results/findings/causes.ts'
import type { Finding } from '../../../results/findings/finding.ts'
import { isSame } from '../../../results/findings/relation.ts'
import { hasRecurred, runsOf } from '../../../results/findings/reproducers.ts'
import { readFindings, record } from '../../../results/findings/store.ts'
import type { Sought } from '../../../results/findings/wanted.ts'
import { visible } from '../../../results/format/html.ts'
import type { RunWithoutHistory } from '../../../results/store/run.ts'
import { idOf } from '../../investigate/ledger/rated-plan.ts'
import { type Rates, storeMeasurement } from '../../investigate/ledger/rates.ts'
import { exampleOf } from '../../investigate/shrink/example.ts'
import { measuredTryOf } from '../../investigate/try-plans.ts'
import { failedCodesOf, type Reproducer } from '../../investigate/verify/reproducer.ts'
import { storeRates, wholeReproducerOf } from '../../investigate/verify/stored-rates.ts'
import type { FinishedRun } from '../../run/parallel/finished-run.ts'

interface Replayed {
  readonly run: RunWithoutHistory
  readonly sought: Sought
  /** The plan of the run, for that failure. */
  readonly reproducer: Reproducer
}

/**
 * The tries measure each finding whose reproducer has their plan. A rate says nothing about another plan. So if they repeat
 * a later failure of a finding whose reproducer has never failed again, that run becomes the reproducer.
 * Throws a `StoreError`.
 */
export function storeReplays(root: string, { reproducer, run, sought }: Replayed, tries: readonly FinishedRun[]): void {
  const findings = readFindings(root)
  const own = findingNamed(findings, reproducer.finding.signature)
  const hasPlan = (other: Reproducer): boolean => idOf(other) === idOf({ ...reproducer, finding: other.finding })
  const known = own && wholeReproducerOf(root, own)
  const hits = tries.filter(({ run }) => run.failures.some((failure) => isSame(failure, reproducer.finding)))
  // The first hit chooses the new reproducer, so only further ones give it a rate.
  const isChosen = own && known && !hasPlan(known) && mayReplace(own, run, root) && hits.length > 1
  const rates = measure(root, reproducer, tries, isChosen ? hits[0] : undefined)
  for (const finding of findings) {
    const other = finding === own ? undefined : wholeReproducerOf(root, finding)
    if (other && hasPlan(other)) measure(root, other, tries)
  }
  if (isChosen) {
    const { failedTries: _tries, ...stored } = rates
    const example = { ...exampleOf({ ...run, mode: 'real', repeat: run.environment.repeat }, sought), ...stored }
    record(root, { type: 'outdated', signature: own.signature, example })
    console.log(visible(`The run ${run.name} fails again, so it becomes the reproducer of ${own.signature}.`))
  }
  storeRates(root)
}

function mayReplace(finding: Finding, { dir, name }: RunWithoutHistory, root: string): boolean {
  const { example } = finding
  const isOfFinding = runsOf([finding]).includes(name) && resolve(dir) === resolve(root, name)
  return isOfFinding && example.mode === 'real' && !example.isShrunk && !hasRecurred(example)
}

/** After an edit, the code may no longer have the bug. `unfixedTries` then decides whether a try counts. */
function measure(root: string, reproducer: Reproducer, tries: readonly FinishedRun[], choosing?: FinishedRun): Rates {
  const failedCodes: readonly unknown[] = failedCodesOf(reproducer) ?? []
  return storeMeasurement(
    root,
    reproducer,
    tries.map((each) => ({
      ...measuredTryOf(each, reproducer.finding),
      purpose: failedCodes.includes(each.run.codeFingerprint) ? 'rate' : 'measure',
      ...(each === choosing && { isExact: true }),
    })),
  )
}
