/** Lists the rules that the audit did not check in full, with the reason and the line of a definition that changes it. */

import type { MessageRule } from '../../../interfaces/audit-settings.ts'
import type { Gap } from '../../../interfaces/wire.ts'
import type { RaftReader } from '../../../messages/raft/reader.ts'
import type { Assumptions, FailedAssumption, Habits } from '../assumptions/assumptions.ts'
import { assumptionsOf, needing, rules } from '../rules/rules.ts'
import type { Advice, Adviser } from './adviser.ts'

export interface BlindSpot extends Advice, Pick<Gap, 'lacksProto'>, Pick<FailedAssumption, 'why' | 'commonWhy'> {
  /** Absent if it holds for the whole run. */
  readonly fromUs?: number
  /** Absent if it holds until the end. */
  readonly toUs?: number
  /** The rules that were off, and those that stayed on but may have missed violations. */
  readonly rules: readonly MessageRule[]
  readonly weakened: readonly MessageRule[]
}

export function blindSpots(
  assumptions: Assumptions,
  checked: readonly MessageRule[],
  reader: RaftReader,
  adviser: Adviser,
): BlindSpot[] {
  const end = Number.POSITIVE_INFINITY
  const weakened = [...assumptions.weakened.values()]
  const ofTerms = missingTerms(assumptions.habits, reader)
  if (ofTerms) weakened.push({ rules: needing('positions'), failedAssumption: ofTerms })
  const all = checked.flatMap((rule): { rule: MessageRule; isOff: boolean; failedAssumption: FailedAssumption }[] => {
    const failedAssumption = assumptions.failedAt(end, assumptionsOf(rule))
    const off = failedAssumption ? [{ rule, isOff: true, failedAssumption }] : []
    if (failedAssumption && failedAssumption.fromUs === undefined) return off
    const others = [
      assumptions.failedAt(end, rules[rule].helpful ?? []) ?? [],
      weakened.flatMap((each) => (each.rules.includes(rule) ? each.failedAssumption : [])),
    ]
    return [...off, ...others.flat().map((failedAssumption) => ({ rule, isOff: false, failedAssumption }))]
  })
  const byReason = [...Map.groupBy(all, ({ failedAssumption }) => failedAssumption.why)]
  const fixes = byReason.map(([, items]) => items[0]?.failedAssumption.fix)
  const advice = adviser.adviseOn(
    fixes.map((fix) => (fix && assumptions.habits.isLibrary && 'roles' in fix ? undefined : fix)),
  )
  return byReason.map(([why, items], at) => {
    const { commonWhy, fromUs } = items[0]?.failedAssumption ?? {}
    return {
      why,
      ...(commonWhy && { commonWhy }),
      ...(fromUs !== undefined && { fromUs }),
      rules: items.flatMap(({ rule, isOff }) => (isOff ? rule : [])),
      weakened: items.flatMap(({ rule, isOff }) => (isOff ? [] : rule)),
      ...advice[at],
    }
  })
}

/** The period in which majorities were counted against several configurations, unless their rules were off by then. */
export function uncertainty(
  assumptions: Assumptions,
  checked: readonly MessageRule[],
  period: { readonly fromUs: number; readonly toUs: number } | undefined,
): BlindSpot[] {
  if (period === undefined) return []
  const isOn = (rule: MessageRule): boolean =>
    checked.includes(rule) && assumptions.failedAt(period.fromUs, assumptionsOf(rule)) === undefined
  const weakened = needing('members').filter(isOn)
  return weakened.length === 0 ? [] : [{ why: 'the voters were uncertain', ...period, rules: [], weakened }]
}

/** The blind spot of a run in which no message was understood. `gap` says why some were not decoded. */
export function blindness(
  rules: readonly MessageRule[],
  reader: RaftReader,
  adviser: Adviser,
  gap: Gap | undefined,
): BlindSpot {
  const [other] = reader.summary()
  const off = { rules, weakened: [] }
  if (gap !== undefined) {
    const { detail, lacksProto } = gap
    const advice = lacksProto
      ? 'Name the .proto file of their service in `messages.proto` (docs/audit.md#grpc)'
      : 'See docs/audit.md#formats'
    return {
      ...off,
      why: `it understood none of the messages between the nodes, as ${detail}`,
      advice,
      ...(lacksProto && { lacksProto }),
    }
  }
  if (other === undefined) return { ...off, why: 'no message between the nodes was recorded' }
  return { ...off, why: 'it understood none of the messages between the nodes', ...adviser.adviseOnBlindness(other) }
}

function missingTerms(
  { hasEntryTerms, lacksEntryTerms }: Habits,
  { termPosition }: RaftReader,
): FailedAssumption | undefined {
  const fix = { roles: ['entryTerm'] } as const
  if (!hasEntryTerms) return { why: 'no entry had a term', fix }
  if (termPosition?.hasUnread || (termPosition?.hasArrays && lacksEntryTerms))
    return { why: 'the term of some entries was not found', fix }
  return lacksEntryTerms ? { why: 'some entries had no term' } : undefined
}
