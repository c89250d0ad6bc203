/** Copies the rates of the ledger into the findings, from which summaries and pages read them. */
import { isDeepStrictEqual } from 'node:util'
import { collectingWarnings } from '../../../cluster/base/warnings.ts'
import type { Finding } from '../../../results/findings/finding.ts'
import type { FindingEvent } from '../../../results/findings/life-cycle.ts'
import { readFindings, record } from '../../../results/findings/store.ts'
import { DamagedRunError } from '../../../results/store/load.ts'
import { readLedger } from '../ledger/ledger.ts'
import { ratesOf } from '../ledger/rates.ts'
import { enter } from '../ledger/tries.ts'
import { type Reproducer, reproducerOfFinding } from './reproducer.ts'

/** The events that bring the stored rates of these findings up to the ledger. Throws a `StoreError`. */
export function rateEvents(root: string, findings: readonly Finding[]): FindingEvent[] {
  if (readLedger(root).length === 0) return []
  return findings.flatMap((finding): FindingEvent[] => {
    const { example, signature } = finding
    const reproducer = wholeReproducerOf(root, finding)
    if (reproducer === undefined) return []
    const { failedTries: _tries, ...rates } = ratesOf(root, reproducer)
    if (isDeepStrictEqual(rates.rate, reproducer.rate)) return []
    enter(root, reproducer)
    return [{ type: 'measured', signature, run: example.run, rates }]
  })
}

/** Each command that has made tries ends with this. Throws a `StoreError`. */
export function storeRates(root: string): void {
  record(root, ...rateEvents(root, readFindings(root)))
}

/** The damaged run of one finding must not end the work on another. */
export function wholeReproducerOf(root: string, finding: Finding): Reproducer | undefined {
  try {
    // Nothing runs here, so a definition that has moved needs no warning.
    return collectingWarnings([], () => reproducerOfFinding(root, finding))
  } catch (error) {
    if (error instanceof DamagedRunError) return undefined
    throw error
  }
}
