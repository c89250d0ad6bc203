/** The table of a verification: how often each kind of failure occurred before the edit, and how often it occurs now. */
import type { Rate } from '../../../results/findings/finding.ts'
import { isSame, isStaleRead } from '../../../results/findings/relation.ts'
import { failureNamed } from '../../../results/findings/signatures.ts'
import { count, shortened } from '../../../results/format/figures.ts'
import { isOnlyAside } from '../ledger/beside.ts'
import { hasOtherForm, ratedTries } from '../ledger/comparison.ts'
import { drawnFrom, hasKind, isFailed, isRarer, kindsIn, rateOf, triesIn } from '../ledger/counting.ts'
import type { LedgerEvent } from '../ledger/events.ts'
import type { Try } from '../ledger/try.ts'
import { isUnedited } from './code-text.ts'
import { fewestInTable, type State } from './next.ts'
import { ignoredError } from './reproducer.ts'

const longestLabel = 36

/** The named failure comes first. The others follow if they occur now, or did in the tries of this reproducer. */
export function tableOf(state: State): string[] {
  const { before, count: open, isFromFile, named, newer, now, plan, rated: earlier } = state
  const old = triesBefore(state)
  // Earlier calls with the same code add to the passes, and so to each row.
  const later = drawnFrom(now.some(isFailed) ? now : open, plan.id)
  const tested = later.filter(({ result }) => result !== 'neither')
  const isNamed = (each: LedgerEvent): boolean => hasKind(each, named)
  const isOfBug = (each: Try): boolean => isFailed(each) || each.isRelated === true
  // A failure may occur only in a stored run, or with another plan.
  const orAll = (rate: Rate, has: (each: LedgerEvent) => boolean): Rate =>
    rate.hits === 0 && now.some(has) ? rateOf(now, has) : rate
  const forms = [rateOf(earlier, isOfBug), rateOf(tested, isOfBug)] as const
  // After a failure, the answer gives the rate for the next edit, in which all forms count again.
  const rated = now.some(isFailed) ? [...earlier, ...tested] : hasOtherForm(state) ? [] : earlier
  const isRateOfForms = rated.some((each) => isOfBug(each) && !isNamed(each))
  const others = kindsIn([...now, ...old], ({ signature }) => signature !== named).map(({ signature }) => {
    const has = (each: LedgerEvent): boolean => hasKind(each, signature)
    // A try that ended early may lack this failure.
    const wholeIn = (tries: readonly Try[]): Rate => rateOf(tries, has, ({ isCutShort }) => !isCutShort)
    const rateIn = (tries: readonly Try[]): Rate =>
      wholeIn(tries).hits >= fewestInTable ? wholeIn(tries) : rateOf(tries, has)
    const isAlone = kindsIn(now, (kind) => isSame(kind.signature, signature) && !kind.isSymptom).length > 0
    const trend = wholeIn(old).hits > 0 && isRarer(wholeIn(old), wholeIn(later)) ? ', and is more frequent' : ''
    const ofOtherBug = before.some(has) || isUnedited(state) ? `remains${trend}` : 'fits an old failure'
    const known = isOnlyAside(now, signature) ? 'in a nearby plan' : ofOtherBug
    const suspected = before.some(has) ? 'may be this bug' : 'new'
    const status = isSame(signature, ...newer) && !isUnedited(state) ? suspected : known
    const remark = isAlone ? `${status}: ${signature}` : now.some(has) ? 'only after another failure' : ''
    // The old code has not run the nearby plans.
    const ofOld = isOnlyAside(now, signature) && !before.some(has) ? '-' : cell(rateIn(old), before.some(has))
    const cells = [ofOld, cell(orAll(rateIn(later), has), false)]
    return failureNamed({ signature }).outcome === 'harness'
      ? ['could not run', ...cells]
      : [labelOf(signature), ...cells, remark]
  })
  const rows = [
    ['', 'before', 'now'],
    [labelOf(named), cell(rateOf(earlier, isNamed), true), cell(orAll(rateOf(tested, isNamed), isNamed), false)],
    ...others.map((row) => (isFromFile ? row.slice(0, 3).with(1, '-') : row)),
    ...(isRateOfForms ? [['any form of this bug', cell(forms[0], true), cell(forms[1], false)]] : []),
  ]
  const widths = [22, 10, 10].map((least, at) => Math.max(least, ...rows.map((row) => (row[at]?.length ?? 0) + 1)))
  return rows.map((row) => `  ${row.map((text, at) => text.padEnd(widths[at] ?? 0)).join(' ')}`.trimEnd())
}

/** The tries that count the other failures of the old code: those of the rate, and those that have looked for one. */
function triesBefore({ before, call, mode, plan }: State): Try[] {
  const isLook = (each: Try): boolean => each.call === call && each.isExact === true && each.seed !== plan.storedSeed
  return [
    ...ratedTries(before, plan.id, mode),
    ...triesIn(before).filter((each) => each.reproducer === plan.id && isLook(each)),
  ]
}

/** `seen`: it occurred only in a stored run, a campaign, or another plan. */
function cell({ hits, tries }: Rate, isSeen: boolean): string {
  if (hits === 0 && isSeen) return 'seen'
  return tries === 0 ? '-' : `${count(hits)} of ${count(tries)}`
}

function labelOf(signature: string): string {
  if (signature === ignoredError) return 'ignored error'
  if (isStaleRead(failureNamed({ signature }))) return 'stale read'
  const { cause: name, outcome } = failureNamed({ signature })
  const words = name.replace('missing-write', 'lost-write').replaceAll('-', ' ')
  const prefix = { 'node-crash': 'crash', stuck: 'stuck' }[outcome as string]
  return shortened(prefix && words ? `${prefix}: ${words}` : words || outcome.replace('-', ' '), longestLabel)
}
