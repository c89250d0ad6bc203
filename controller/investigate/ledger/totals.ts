/**
 * Converts stored totals into tries. A reproducer has only totals if it comes from a saved file, or from results
 * whose ledger does not have its tries.
 */

import type { Rate } from '../../../results/findings/finding.ts'
import { isSame } from '../../../results/findings/relation.ts'
import type { FailedTry, ReproducerFacts } from '../../../results/store/experiments.ts'
import type { Judgement } from './try.ts'

export interface Totals {
  readonly rate?: Rate
  /** The tries that had a failure. Default: its hits had only the named one. */
  readonly failedTries?: readonly FailedTry[]
}

/** The totals of a finding or a run. The outcome of the run may list their tries. */
export function totalsOf(
  rate: Rate | undefined,
  { counted, failedTries, hits, tries }: Partial<ReproducerFacts>,
  signature: string,
): Totals {
  if (!rate?.tries) return {}
  // A hit that is not listed has the signature only if all counted failures have it.
  const name = counted?.every((each) => isSame(each, signature)) ? signature : undefined
  // If the finding was measured again, its run lists the tries of the earlier rate.
  const isListed = hits === rate.hits && tries === rate.tries
  return { rate, failedTries: isListed ? (failedTries ?? hitsOf(rate, name)) : hitsOf(rate) }
}

/** All tries of these totals, with the failed ones first. */
export function triesOfTotals({ rate = { hits: 0, tries: 0 }, failedTries }: Totals, signature: string): FailedTry[] {
  const failed = failedTries ?? hitsOf(rate, signature)
  return [...failed, ...Array<FailedTry>(Math.max(0, rate.tries - failed.length)).fill({ seed: '', failures: [] })]
}

/** Without a signature, the hits may have had any form of the bug. */
export function hitsOf({ hits }: Rate, signature?: string): FailedTry[] {
  const failures = signature === undefined ? [] : [{ signature }]
  return Array<FailedTry>(hits).fill({ seed: '', failures, isHit: true, isCutShort: true })
}

/** What a try of unfixed code says about the named failure. Each such try is a hit or a miss. */
export function judgedForRate<Tried extends FailedTry>(
  { isHit, form, ...tried }: Tried,
  signature: string,
): Omit<Tried, 'isHit' | 'form'> & Pick<Judgement, 'result' | 'isRelated' | 'form'> {
  if (tried.failures.some((each) => isSame(each.signature, signature))) return { ...tried, result: 'failed' }
  const shown = form ?? tried.failures[0]?.signature
  return { ...tried, result: 'passed', ...(isHit && { isRelated: true, ...(shown && { form: shown }) }) }
}
