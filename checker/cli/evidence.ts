/** A history that tested nothing is linearizable, but a command must not report it as a pass. */
import { customModelName } from '../api/check-input.ts'
import { isFields, type Json } from '../base/data/json.ts'
import type { History, HistoryEvent } from '../base/history/history.ts'
import { partIn } from '../engines/transactions/codec.ts'
import { functionOf } from '../formats/events/functions.ts'
import { withRefusals } from '../formats/events/normalize.ts'
import { isWorkloadName } from '../formats/recorded/jepsen/maelstrom.ts'
import { traitsOf } from '../models/index.ts'
import { type CheckedHistory, type CheckHistoryOptions, ofKey } from './check-history.ts'

/** Turns such a pass into the verdict `unknown`. */
export function withEvidenceRequired(
  checked: CheckedHistory,
  history: History,
  options: CheckHistoryOptions,
): CheckedHistory {
  const lack = checked.verdict === 'valid' ? lackOf(history, checked.model, options) : undefined
  if (lack === undefined) return checked
  const reason = `${lack}, so the history proves nothing`
  return {
    ...checked,
    verdict: 'unknown',
    partitions: checked.partitions.map((each) => ({ ...each, verdict: 'unknown', reason })),
    advice: [`Undecided: ${reason}.`],
    page: (title) => checked.page(title, 'unknown'),
  }
}

function lackOf(history: History, model: string, { key, failedCasObserves }: CheckHistoryOptions): string | undefined {
  const { hasRules } = traitsOf(model)
  // The polls of a log can cover several keys, and some checks of workloads ignore the key.
  const selected = hasRules ? [] : ofKey(history.events, key)
  const all = selected.length > 0 ? selected : history.events
  const events = failedCasObserves ? withRefusals(all) : all
  if (!events.some(({ type }) => type === 'ok')) return 'no operation succeeded'
  // Only these checks know what their responses show, and a run of faultline has its own tests of progress.
  if (hasRules || model === customModelName || isWorkloadName(model) || history.header !== undefined) return undefined
  const invocations = new Map<number, HistoryEvent>()
  const keys = { changed: new Set<string | undefined>(), empty: new Set<string | undefined>() }
  const tagged = new Set<string | undefined>()
  for (const event of events) {
    if (event.type === 'invoke') invocations.set(event.process, event)
    if (event.type !== 'ok') continue
    const invocation = invocations.get(event.process) ?? event
    const condition = model === 'conditional-kv' && isFields(invocation.value) ? invocation.value : undefined
    // The first create of a key succeeds like any write, also in a store that ignores conditions.
    const isFirstCreate = condition?.ifExists === false && !keys.changed.has(invocation.key)
    const shown = shownBy(event, condition !== undefined && !isFirstCreate)
    if (shown === 'state') return undefined
    if (shown === 'tag') {
      // Any first tag is legal. A second one can contradict it.
      if (tagged.has(invocation.key)) return undefined
      tagged.add(invocation.key)
    }
    if (shown !== 'nothing') keys[shown === 'tag' ? 'changed' : shown].add(invocation.key)
  }
  if (keys.empty.size === 0) return 'no response shows the state, as that of a read would'
  return [...keys.empty].some((each) => keys.changed.has(each))
    ? undefined
    : 'every read found nothing, and no change of its key succeeded'
}

/** These succeed in any state. */
const changes = ['write', 'append', 'delete', 'add', 'remove', 'enqueue', 'push', 'insert', 'transfer']
const reads = ['read', 'dequeue', 'drain', 'pop', 'remove-min']
const tags = ['tag', 'version', 'revision']
const known = [...changes, ...reads, 'txn']

/** `changed`: only that a change was acknowledged. `tag`: also its new tag or version. `empty`: that the key or the object was empty. */
function shownBy(
  { f: name, output = null }: HistoryEvent,
  hasCondition: boolean,
): 'state' | 'tag' | 'changed' | 'empty' | 'nothing' {
  const f = functionOf(known, name)
  const facts: readonly Json[] = isFields(output) ? Object.values(output) : [output]
  if (f === 'txn' && Array.isArray(output)) return output.some((part) => partIn(part)?.f === 'r') ? 'state' : 'changed'
  if (f === 'delete' && !hasCondition && isFields(output) && output.existed === false) return 'empty'
  const isTag = isFields(output) && facts.length > 0 && Object.keys(output).every((each) => tags.includes(each))
  if (changes.includes(f) && !hasCondition && isTag) return 'tag'
  if (changes.includes(f))
    return hasCondition || (/^(?:write|append|delete|add|remove)$/.test(f) && facts.some((each) => each !== null))
      ? 'state'
      : 'changed'
  if (!reads.includes(f)) return 'state'
  return facts.length === 0 ? 'nothing' : facts.flat().every((each) => each === null || each === '') ? 'empty' : 'state'
}
