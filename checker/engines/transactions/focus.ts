/** The transaction whose read is wrong, if an anomaly has exactly one. Write skew, for example, has two. */
import type { Focus } from '../../base/focus.ts'
import { type Anomaly, isMissed, isUnread, type Step } from './anomaly.ts'
import type { Change, WrongRead } from './graph/dependency.ts'

/** Refers to transactions by their indexes in `anomaly.transactions`. */
export function focusOf({ read, cases, kind, transactions }: Anomaly): Focus<number> | undefined {
  if (read !== undefined) return ofRead(read)
  const [only, ...others] = cases
  if (only === undefined || others.length > 0) return undefined
  const missed = only.cycle.filter(isMissed)
  const endOf = ({ from }: Step) => transactions[from]?.return ?? 0
  const [last] = missed.toSorted((a, b) => endOf(b) - endOf(a))
  if (last !== undefined)
    return missed.length === 1 || kind === 'lost update' ? about(last.from, last.change, 'missing') : undefined
  const unread = only.cycle.find(isUnread)
  if (unread !== undefined) return about(unread.witness?.reader, unread.change, 'missing')
  const [step, ...further] = only.cycle.filter(({ change }) => change !== undefined)
  if (step === undefined || further.length > 0) return undefined
  return step.kind === 'wr'
    ? about(step.to, step.change, 'unexpected')
    : about(step.witness?.reader, step.change, 'misplaced')
}

function ofRead({ kind, read, items, changes, other }: WrongRead): Focus<number> | undefined {
  const { reader: wrong, key } = read
  const [value, rival] = items
  const has = ({ seen }: typeof read, item: typeof value) => seen.some((each) => each === item)
  if (value === undefined) return { wrong, key }
  switch (kind) {
    case 'unknown item':
    case 'own later change':
      return { wrong, key, value, flaw: 'unexpected' }
    case 'duplicate item':
      return { wrong, key, value, flaw: 'repeated' }
    case 'intermediate read':
      return about(wrong, changes?.[1], 'missing')
    case 'missed earlier append':
      return about(wrong, changes?.[0], has(read, changes?.[0].item) ? 'misplaced' : 'missing')
    case 'incompatible order':
      // `other` is the longest read of the list, so it had room for the item.
      if (other === undefined || rival === undefined) return undefined
      if (!has(other, value)) return { wrong: other.reader, key, value, flaw: 'missing', source: wrong }
      return { wrong, key, value: rival, flaw: has(read, rival) ? 'misplaced' : 'missing', source: other.reader }
    default:
      return { wrong, key }
  }
}

function about(
  wrong: number | undefined,
  change: Change | undefined,
  flaw: NonNullable<Focus<number>['flaw']>,
): Focus<number> | undefined {
  if (wrong === undefined || change === undefined) return undefined
  return { wrong, flaw, key: change.key, value: change.item, source: change.writer }
}
