/**
 * Explains an illegal history of one key: names the anomaly, and then describes it in short sentences.
 *
 * These are the anomalies with a name, worst first. A history is explained by the first of them that it certainly shows.
 * An operation begins at its call.
 *
 * - **phantom**: an operation saw a value that no operation tried to write, not even one that failed.
 * - **value of a failed write**: an operation saw a value that only failed operations tried to write. `examine` also gives
 *   this name if refused operations explain a history in another way (`suspects.ts`).
 * - **read from the future**: an operation saw a value and returned before any operation that wrote the value began.
 * - **double apply**: one operation took effect twice. A value contains a text twice that was appended once, or a
 *   version counts more changes than clients had requested, or a value has a higher version than its last write got. (If
 *   a value comes back after it was replaced, that may also be a stale read, so it does not count as a double apply.)
 * - **split-brain CAS**: two acknowledged compare-and-sets changed the same value, although the key had that value only
 *   once; or two acknowledged compare-and-sets got the same version. **Split brain**: two changes of another kind got
 *   the same version, or one version was seen with two values.
 * - **lost acknowledged write**: a change was acknowledged, but at least two operations that began after its return saw
 *   the old value, and none saw the change or a later one since the first of them. (If only one saw the old value, or if
 *   several nodes had shown the change, that may be a stale read. So it may be if the answers have no versions and a
 *   later change replaced the value.) An append is lost if at least two later reads lack it, without any that shows it
 *   again. If nothing else has a name, a version that counts fewer changes than were acknowledged shows that one is lost.
 *   A write that a read had returned counts as acknowledged, if the last two reads of the key still lack it.
 *   `loss.ts` has the argument.
 * - **lost update**: an acknowledged compare-and-set changed a value that had certainly been replaced: before it began,
 *   or meanwhile, if later operations show that the compare-and-set came last.
 * - **stale read**: a read or a refused compare-and-set saw the key as it was before an acknowledged change, although
 *   it began after that acknowledgement, and the change does not count as lost.
 * - **non-monotonic read**: an operation saw a value that had been replaced. Another operation had already seen a
 *   newer value before this one began.
 * - **diverging reads**: two operations saw different values although nothing can have written either between them.
 */

import type { KvValue } from '../base/history/kv-operations.ts'
import type { RecordedOperation } from '../base/history/pairs.ts'
import { byCall } from '../base/operation.ts'
import { namedText } from '../base/text/named.ts'
import { doubleAppend, lostAppend, readOfFailedAppend, staleAppendRead } from './anomalies-appends.ts'
import { phantomRead, readFromTheFuture, readOfFailedWrite, unexpectedInitialValue } from './anomalies-sources.ts'
import {
  divergingReads,
  lostAfterRead,
  lostOverlappingUpdate,
  lostUpdate,
  lostWrite,
  nonMonotonicRead,
  splitBrainCas,
  staleDespiteTimeout,
  staleRead,
} from './anomalies-values.ts'
import {
  appliedAgain,
  changeWithOldVersion,
  nonMonotonicVersion,
  staleVersion,
  tooFewVersions,
  tooManyVersions,
  tooManyWithoutFailed,
  twoChangesOfOneVersion,
  twoValuesOfOneVersion,
} from './anomalies-versions.ts'
import {
  type Anomaly,
  actionOf,
  actionWithoutVersion,
  type Explanation,
  firstOf,
  type KeyFacts,
  nameOf,
  onNode,
  timeFormatOf,
} from './key-facts.ts'
import { wrongPiece } from './pieces.ts'

export interface ExplainContext {
  /** All operations of the core's key, as recorded. They show which values were written again. By default the core. */
  readonly history?: readonly RecordedOperation[]
  /** Operations, of any key, that failed: they certainly did not take effect. */
  readonly failed?: readonly RecordedOperation[]
  /** The value of the key at the start; by default it is absent. */
  readonly initial?: KvValue
  /** Whether `initial` is only an assumption. */
  readonly isInitialAssumed?: boolean
}

const anomalies: readonly Anomaly[] = [
  unexpectedInitialValue,
  phantomRead,
  readOfFailedAppend,
  readOfFailedWrite,
  readFromTheFuture,
  doubleAppend,
  tooManyVersions,
  twoChangesOfOneVersion,
  twoValuesOfOneVersion,
  changeWithOldVersion,
  splitBrainCas,
  lostAppend,
  lostWrite,
  lostAfterRead,
  lostUpdate,
  lostOverlappingUpdate,
  staleAppendRead,
  staleRead,
  staleVersion,
  staleDespiteTimeout,
  nonMonotonicRead,
  nonMonotonicVersion,
  divergingReads,
]

/** These anomalies only count changes, so they are named if the whole history shows nothing clearer. */
const miscounts: readonly Anomaly[] = [appliedAgain, tooManyWithoutFailed, tooFewVersions]

/** In a longer history, only the core is searched. */
const maxHistory = 2000

/** Some anomalies consist of two operations of the core. The second one is searched among this many. */
const maxNear = 20

const maxListed = 6

/** Explains a small illegal core, as `minimize` finds it. */
export function explain(minimizedCore: readonly RecordedOperation[], context: ExplainContext = {}): Explanation {
  const facts = keyFactsOf(minimizedCore, context)
  const { history } = facts
  const whole = history.length > maxHistory ? facts : { ...facts, core: history }
  const found =
    firstOf(anomalies, (anomaly) => anomaly(facts)) ??
    firstOf([...anomalies, ...miscounts], (anomaly) => anomaly(whole))
  if (found !== undefined) return named(withPiece(found, facts))
  const unnamed = noOrder(facts, timeFormatOf(history))
  const piece = wrongPiece(facts)
  return piece === undefined ? unnamed : { ...unnamed, text: piece.text, focus: piece.focus }
}

/** Names the worst anomaly that this operation is part of. Other anomalies of the history are ignored. */
export function explainResponse(operation: RecordedOperation, context: ExplainContext): Explanation | undefined {
  const alone = keyFactsOf([operation], context)
  const earlier = alone.history.filter((each) => each.call <= operation.return)
  const near = { ...alone, core: [...new Set([...alone.core, ...earlier.slice(-maxNear)])] }
  const search = (some: readonly Anomaly[], facts: KeyFacts) =>
    firstOf(some, (anomaly) => {
      const found = anomaly(facts)
      return found?.operations.some(({ id }) => id === operation.id) ? found : undefined
    })
  const found = search(anomalies, alone) ?? search(anomalies, near) ?? search(miscounts, alone)
  return found && named(withPiece(found, alone))
}

/** If two reads of an appended string contradict each other, the focus is on one piece and not on the whole string. */
function withPiece(found: Explanation, facts: KeyFacts): Explanation {
  const { focus, operations, text } = found
  const piece = focus?.flaw === 'outdated' ? wrongPiece({ ...facts, core: operations }) : undefined
  return piece === undefined ? found : { ...found, text: `${text} ${piece.text}`, focus: piece.focus }
}

function named(found: Explanation): Explanation {
  return { ...found, ...namedText(found.kind, found.text) }
}

function keyFactsOf(minimizedCore: readonly RecordedOperation[], context: ExplainContext): KeyFacts {
  const history = (context.history ?? minimizedCore).toSorted(byCall)
  const ids = new Set(minimizedCore.map(({ id }) => id))
  const recorded = new Map(history.filter(({ id }) => ids.has(id)).map((operation) => [operation.id, operation]))
  // `minimize` may have removed versions from outputs or made operations pending, so the recorded ones are shown.
  const core = minimizedCore.map((operation) => recorded.get(operation.id) ?? operation).sort(byCall)
  const key = core[0]?.input.key
  const failed = (context.failed ?? []).filter(({ input }) => input.key === key)
  const timeText = timeFormatOf(history)
  const name = key ?? 'the register'
  const at = (time: number) => `at ${timeText(time)}`
  return {
    key: name,
    core,
    history,
    failed,
    initial: context.initial ?? null,
    isInitialAssumed: context.isInitialAssumed ?? false,
    at,
    did: (each) => `${nameOf(each)} ${actionOf(each, name)}${onNode(each)} ${at(each.return)}`,
    didPlainly: (each) => `${nameOf(each)} ${actionWithoutVersion(each, name)}${onNode(each)} ${at(each.return)}`,
  }
}

function noOrder({ core, key }: KeyFacts, timeText: (time: number) => string): Explanation {
  const whenOf = ({ call, return: end }: RecordedOperation) =>
    end === Number.POSITIVE_INFINITY ? `from ${timeText(call)} on` : `${timeText(call)} to ${timeText(end)}`
  const listed = core.slice(0, maxListed).map((each) => `${nameOf(each)} ${actionOf(each, key)} (${whenOf(each)})`)
  const more = core.length > maxListed ? `, and ${core.length - maxListed} more` : ''
  const they = core.length === 1 ? 'This operation' : `These ${core.length} operations`
  const theirs = core.length === 1 ? 'its time and response' : 'their times and responses'
  const text = `${they} cannot be put in any order that fits ${theirs}: ${listed.join('; ')}${more}.`
  return { kind: 'no order', text, operations: core }
}
