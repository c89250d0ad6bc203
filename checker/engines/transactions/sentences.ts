/** Describes anomalies. Each clause is a fact that can be looked up in the history. */
import type { IsolationLevel, Item } from '../../base/object-model.ts'
import { isPending } from '../../base/operation.ts'
import { type Anomaly, type Case, isTimed, isUnread, isUpdate, type Step } from './anomaly.ts'
import type { Change, Read, WrongRead } from './graph/dependency.ts'
import { isList, type Transaction, type TxnHistory, type TxnPart } from './spec/transaction.ts'

export interface Described {
  readonly kind: string
  /** Does not name the kind. */
  readonly text: string
  /** For a single cycle: the fact behind each of its steps. */
  readonly reasons?: readonly { readonly from: number; readonly to: number; readonly text: string }[]
}

type DescribedHistory = TxnHistory & { readonly isInitialKnown?: boolean }

/** The kind of an anomaly without a name. */
export const noOrder = 'no order'

/** Longer lists and more transactions are shortened. */
const maxListed = 8

export function describe(anomaly: Anomaly, history: DescribedHistory, level: IsolationLevel): Described {
  const { transactions, members, read, cases, kind = noOrder } = anomaly
  if (read !== undefined) {
    const [kind, text] = describeRead(history, read, level)
    return { kind, text: `${text}.` }
  }
  const [first] = cases
  if (first === undefined) {
    const names = members.slice(0, maxListed).map((index) => nameOf(history.transactions, index))
    const all = members.length > maxListed ? [...names, `${members.length - maxListed} more`] : names
    return { kind, text: `No order of ${listOf(all)} explains their reads under ${levelName(level)}.` }
  }
  const words = new CycleWords(transactions, kind)
  const text = `${cases.map((each) => words.sentence(each)).join('. ')}.`
  if (cases.length > 1) return { kind, text }
  return { kind, text, reasons: first.cycle.map((step) => ({ from: step.from, to: step.to, text: words.fact(step) })) }
}

export function levelName(level: IsolationLevel): string {
  return level.replaceAll('-', ' ')
}

export function listOf(words: readonly string[]): string {
  return words.length < 2 ? words.join('') : `${words.slice(0, -1).join(', ')} and ${words.at(-1)}`
}

function allOf(clauses: readonly string[]): string {
  return clauses.length < 2 ? clauses.join('') : `${clauses.slice(0, -1).join(', ')}, and ${clauses.at(-1)}`
}

class CycleWords {
  readonly #transactions: readonly Transaction[]
  readonly #kind: string

  constructor(transactions: readonly Transaction[], kind: string) {
    this.#transactions = transactions
    this.#kind = kind
  }

  sentence({ assumed, cycle }: Case): string {
    const clauses = cycle.filter((step) => !step.isAssumed).map((step) => this.#clause(step))
    const last = clauses.pop()
    const isContrast = assumed === undefined && cycle.some(isTimed) && clauses.length > 0
    if (assumed?.change === undefined) return [...clauses, isContrast ? `Yet ${last}` : last].join('. ')
    const facts = allOf([...clauses, `${last}`])
    const { from, to, change } = assumed
    const verb = change.f === 'w' ? 'written' : 'appended to'
    return `${this.#name(from)} cannot have ${verb} ${keyText(change)} before ${this.#name(to)}, because ${facts}`
  }

  /** The fact, and why the write that a read lacks must be later than the one that it shows. */
  #clause(step: Step): string {
    const facts = (step.because ?? []).filter((each) => !each.isAssumed).map((each) => this.fact(each))
    if (facts.length === 0) return this.fact(step)
    const must = step.because?.some((each) => each.isAssumed) ? 'would then be' : 'must be'
    return `${this.fact(step)} (which ${must} later, since ${facts.join(' and ')})`
  }

  /** Why the first transaction comes before the second one. */
  fact(step: Step): string {
    const { kind, from, to, change, earlier, witness } = step
    const [first, second] = [this.#name(from), this.#name(to)]
    if (change === undefined) {
      const where = kind === 'session' ? ` in process ${this.#transactions[from]?.process}` : ''
      return `${first} had ended before ${second} began${where}`
    }
    const [key, what] = [keyText(change), this.#change(change)]
    if (kind === 'wr') return `${second} read ${key} with ${what}`
    const seen = earlier && `with ${this.#change(earlier)}`
    if (witness !== undefined) {
      const read = `${this.#name(witness.reader)} read ${key} ${seen}`
      const writer = this.#transactions[to]
      if (isUnread(step))
        return `${read} but without ${writer && !isPending(writer) ? this.#change(change, 'the acknowledged') : what}`
      return witness.reader === to ? `${read} and appended ${itemText(change.item)} to it` : `${read} before ${what}`
    }
    const too = this.#kind !== 'lost update' && isUpdate(this.#transactions, step) ? ` and changed ${key} too` : ''
    if (earlier === undefined) return `${first} read ${key} without ${what}${too}`
    if (step.because !== undefined)
      return `${first}${too && ` changed ${key} and`} read ${key} ${seen} but without ${what}`
    return `${first} read ${key} ${seen}${too}, while ${second} read the same and wrote ${itemText(change.item)}`
  }

  #name(index: number): string {
    return nameOf(this.#transactions, index)
  }

  #change({ f, item, writer }: Change, article = 'the'): string {
    return `${article} ${f === 'w' ? 'write' : 'append'} of ${itemText(item)} by ${this.#name(writer)}`
  }
}

/** The name of a wrong read, and its sentence. */
function describeRead(
  history: DescribedHistory,
  wrong: WrongRead,
  level: IsolationLevel,
): readonly [kind: string, text: string] {
  const { transactions, initial, failed } = history
  const { kind, read, items, changes, other = read } = wrong
  const key = keyText(read)
  const quote = (each: Read) => valueText(transactions[each.reader]?.output?.[each.place] ?? null, items)
  const subject = (each: Read) => `${nameOf(transactions, each.reader)} read ${quote(each)} in ${key}`
  const isChange = (part: TxnPart) => part.f !== 'r' && part.key === read.key
  const [item] = items
  const start = subject(read)
  switch (kind) {
    case 'unknown item':
    case 'duplicate item':
    case 'lost initial value': {
      const isSource = (part: TxnPart) => isChange(part) && 'value' in part && part.value === item
      const aborted = (level === 'read-uncommitted' ? [] : failed()).find(({ input }) => input.parts.some(isSource))
      if (aborted !== undefined && item !== undefined && (kind !== 'lost initial value' || item === null)) {
        return ['aborted read', `${start}, but T${aborted.id}, which wrote ${itemText(item)}, failed`]
      }
      if (kind === 'lost initial value') {
        return [
          kind,
          `${start}, although every key began with ${itemText(initial)} and no committed transaction removed it`,
        ]
      }
      if (item === undefined) return ['garbage read', `${start}, but no committed transaction appended to it`]
      if (kind === 'duplicate item') return [kind, `${start}, with ${itemText(item)} more often than it was appended`]
      const advice = initial === null && !history.isInitialKnown ? ` (${emptyStoreAdvice})` : ''
      return ['garbage read', `${start}, but no transaction wrote ${itemText(item)} to it${advice}`]
    }
    case 'missed own change': {
      const own = transactions[read.reader]?.input.parts.slice(0, read.place).filter(isChange) ?? []
      const values = own.flatMap((part) => ('value' in part ? [part.value] : []))
      const text =
        own[0]?.f === 'w'
          ? `${start} right after it had written ${itemText(values.at(-1) ?? null)}`
          : `${start}, which does not end with its own appends ${JSON.stringify(values)}`
      return ['internal inconsistency', text]
    }
    case 'own later change':
      return ['internal inconsistency', `${start} before it wrote ${itemText(item ?? null)} itself`]
    case 'intermediate read':
    case 'missed earlier append': {
      const [first, second] = (changes ?? []).map((change) => itemText(change.item))
      const { f, writer = -1, item: earlier } = changes?.[0] ?? {}
      const text = `${start}, although ${nameOf(transactions, writer)} ${f === 'w' ? 'wrote' : 'appended'} ${first} and then ${second}`
      if (kind === 'intermediate read') return [kind, text]
      return [read.seen.some((each) => each === earlier) ? 'reordered appends' : 'lost append', text]
    }
    case 'incompatible order':
      return [kind, `${start}, and ${subject(other)}, but neither list begins with the other one`]
    case 'non-repeatable read':
      return [kind, `${subject(other)} and then ${quote(read)}, without writing it in between`]
    default:
      return kind satisfies never
  }
}

const emptyStoreAdvice =
  'if the store was not empty at the start, begin with new keys, or give the initial value of every key with --initial'

function nameOf(transactions: readonly Transaction[], index: number): string {
  return `T${transactions[index]?.id}`
}

/** A bare number would read like a value. */
function keyText({ key }: { readonly key: string }): string {
  return /^-?\d+$/.test(key) ? `key ${key}` : key
}

function itemText(item: Item | null): string {
  return item === null ? 'nil' : JSON.stringify(item)
}

/** Of a long list, shows the ends and the neighbours of the given items. */
function valueText(value: Item | null | readonly Item[], important: readonly (Item | null)[]): string {
  if (!isList(value)) return itemText(value)
  const isImportant = (place: number) => place < 0 || place >= value.length || important.includes(value[place] ?? null)
  const isShown = (place: number) => value.length <= maxListed || [place - 1, place, place + 1].some(isImportant)
  const shown = value.flatMap((item, place) => (isShown(place) ? itemText(item) : isShown(place - 1) ? '…' : []))
  return `[${shown.join(',')}]`
}
