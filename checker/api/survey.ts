/**
 * Finds the further anomalies of an illegal history, on all keys and within each key, so that a frequent anomaly does not
 * hide a rare one.
 *
 * An anomaly occurs at the response that ends the shortest illegal prefix of a key, or at an earlier stale read that
 * explains it. That response is then discarded, and the key is checked again. Discarding responses keeps a legal history legal: the operation may then take effect at any
 * time after its call, or never, which includes what it did before. So each further anomaly is illegal without any of the
 * earlier ones. Its name is derived from the original operations, including the discarded responses.
 */

import type { CoreExplanation } from '../base/object-model.ts'
import { byCall } from '../base/operation.ts'
import type { PartitionResult } from '../base/result.ts'
import { type CheckOptions, check } from '../engines/check/check.ts'
import { noDeadline } from '../explain/deadline.ts'
import { Hypotheses, withoutResponse } from '../explain/hypotheses.ts'
import { longestPrefixBy } from '../explain/longest-prefix.ts'
import {
  type Anomaly,
  type AnyInput,
  type AnyOperation,
  anomaliesOf,
  type Illegal,
  type Occurrence,
  timeOf,
} from './anomaly.ts'
import { staleEvidence } from './blame-stale-read.ts'
import type { IllegalKey } from './blame-suspects.ts'
import type { Explaining } from './diagnose.ts'

export interface Survey {
  /** The given anomalies with all their occurrences, then the first occurrence of each further kind. */
  readonly anomalies: readonly Anomaly[]
  readonly unexamined: Unexamined
  /** The keys that the survey found illegal. */
  readonly illegalKeys: readonly IllegalKey[]
}

/** Numbers of keys on which the search for further anomalies reached its limit. */
export interface Unexamined {
  /** These keys may be legal or illegal. */
  readonly keys: number
  /** These keys are illegal, and may have more anomalies than were found. */
  readonly partlyExaminedKeys: number
}

/**
 * The budgets are in steps, so that results are reproducible. A step is an operation in one check, or a configuration of
 * its search. One budget is for the first anomaly of each key, and the illegal keys share the other one.
 */
export interface SurveyBudget {
  readonly first: number
  readonly further: number
}

const defaultBudget: SurveyBudget = { first: 3_000_000, further: 400_000 }
const configurationsPerCheck = 100_000
/** If the model cannot name the anomaly of one response, each key needs a whole diagnosis, which costs about this much. */
const stepsPerDiagnosis = 150_000

export interface SurveyOptions extends Partial<Explaining> {
  /** Of each check. */
  readonly limits?: CheckOptions
  readonly budget?: SurveyBudget
  /** The keys that are known to be legal. */
  readonly validKeys?: ReadonlySet<string | undefined>
  readonly listsOccurrences?: boolean | undefined
}

/** `batches` read the whole history. `ranked` are the anomalies that are known already, at most one of each kind. */
export function survey(
  ranked: readonly Anomaly[],
  batches: readonly (() => AnyInput)[],
  {
    limits = {},
    budget = defaultBudget,
    validKeys,
    listsOccurrences,
    deadline = noDeadline,
    ...explaining
  }: SurveyOptions = {},
): Survey {
  const illegal: KeySurvey[] = []
  let steps = 0
  let keys = 0
  /** Illegal keys that are not searched again. */
  let skipped = 0
  for (const batch of batches) {
    const input = batch()
    for (const [name, operations] of Map.groupBy(input.operations, (each) => input.model.key?.(each.input))) {
      if (validKeys?.has(name)) continue
      const isKnown = ranked.some(({ partition }) => partition.key === name)
      if (isKnown && (isLong(operations, explaining) || deadline.isOver())) {
        skipped++
        continue
      }
      const key = new KeySurvey(input, operations, limits, { ...explaining, deadline })
      if (steps < budget.first) key.findNext()
      steps += key.steps
      if (key.found.length > 0) illegal.push(key)
      else if (key.verdict !== 'valid') keys++
    }
  }
  let left = budget.further
  for (const [place, key] of illegal.entries()) left -= key.findFurther(left / (illegal.length - place))
  const found = illegal.flatMap((key) => key.found)
  const partlyExaminedKeys = skipped + illegal.filter((key) => !key.isComplete).length
  const anomalies = byKind(ranked, found).map((each) => (listsOccurrences ? withOccurrences(each, found) : each))
  return { anomalies, unexamined: { keys, partlyExaminedKeys }, illegalKeys: illegal.map((key) => key.recorded) }
}

/** Says what the counts and times of the anomalies may lack. `undefined` if everything was examined. */
export function unexaminedNote({ keys, partlyExaminedKeys }: Unexamined): string | undefined {
  const some = (count: number, what: string) => `${count.toLocaleString('en-US')} ${what}${count === 1 ? '' : 's'}`
  const parts = [
    ...(keys > 0 ? [`did not decide ${some(keys, 'key')}`] : []),
    ...(partlyExaminedKeys > 0 ? [`examined only a part of ${some(partlyExaminedKeys, 'illegal key')}`] : []),
  ]
  if (parts.length === 0) return undefined
  return `the search for further anomalies ${parts.join(' and ')}, so there may be more, also earlier ones and other kinds`
}

function isLong({ length }: readonly AnyOperation[], { longestExaminedKey = length }: Partial<Explaining>): boolean {
  return length > longestExaminedKey
}

function byKind(ranked: readonly Anomaly[], found: readonly Occurrence[]): readonly Anomaly[] {
  // A known anomaly may have another name here, such as a stale read for replicas that differ. It counts once.
  const isKnown = (each: Occurrence) =>
    ranked.some(
      ({ key, time, focus }) => key === each.key && (time === each.time || (focus?.wrong.id ?? -1) === each.wrongId),
    )
  const further = found.filter((each) => !isKnown(each))
  const kinds = Map.groupBy(
    further.toSorted((a, b) => a.time - b.time),
    ({ kind }) => kind,
  )
  const timesOf = (kind: string | undefined) => (kinds.get(kind) ?? []).map(({ time }) => time)
  const examples = [...ranked]
  for (const [kind, ofKind] of kinds) {
    const example = examples.some((each) => each.kind === kind) ? undefined : ofKind[0]?.diagnose()
    if (example !== undefined) examples.push(example)
  }
  return examples.map((each, place) => {
    const times = [...(place < ranked.length ? [each.time] : []), ...timesOf(each.kind)]
    return { ...each, times: times.sort((a, b) => a - b) }
  })
}

/** An occurrence can replace the example, so its diagnosis has the same parts. */
function withOccurrences(example: Anomaly, found: readonly Occurrence[]): Anomaly {
  const { damage, input, times, weaker } = example
  const others = found.filter(
    ({ key, kind, time }) => kind === example.kind && (key !== example.key || time !== example.time),
  )
  const inPlaceOfExample = (anomaly: Anomaly): Anomaly => {
    const ofKey = anomaly.input.operations.filter((each) => input.model.key?.(each.input) === anomaly.key)
    return { ...anomaly, damage, times, weaker: weaker && input.weaker?.(ofKey) }
  }
  const occurrences = others
    .sort((a, b) => a.time - b.time)
    .map((each) => ({ ...each, diagnose: () => inPlaceOfExample(each.diagnose()) }))
  return { ...example, occurrences }
}

/** The search for anomalies on one key. */
class KeySurvey {
  readonly found: Occurrence[] = []
  /** The verdict of the last check. */
  verdict: PartitionResult<AnyOperation>['verdict'] = 'unknown'
  steps = 0
  isComplete = false
  readonly #input: AnyInput
  readonly #recorded: readonly AnyOperation[]
  readonly #limits: CheckOptions
  readonly #explaining: Explaining
  /** The operations without the discarded responses. */
  #left: readonly AnyOperation[]
  /** The changes that are known to be lost. */
  readonly #lost = new Set<number | undefined>()

  constructor(input: AnyInput, operations: readonly AnyOperation[], limits: CheckOptions, explaining: Explaining) {
    const maxConfigurations = Math.min(configurationsPerCheck, limits.maxConfigurations ?? configurationsPerCheck)
    this.#input = input
    this.#explaining = explaining
    this.#recorded = operations
    this.#left = operations
    this.#limits = { ...limits, maxConfigurations }
  }

  get recorded(): IllegalKey {
    return { input: this.#input, operations: this.#recorded }
  }

  /**
   * Goes on for about this many steps, and returns how many it took. If half of them are not enough, it discards all reads
   * but the final ones. Wrong reads are frequent, and would use up the budget before a wrong change is reached.
   */
  findFurther(budget: number): number {
    const start = this.steps
    if (this.#input.anomalyAt === undefined || isLong(this.#recorded, this.#explaining)) return 0
    while (this.verdict === 'illegal' && this.steps - start < budget / 2) this.findNext()
    this.isComplete = this.verdict === 'valid'
    if (this.isComplete || budget <= 0) return this.steps - start
    const changes = this.#left.filter((each) => !this.#isRead(each))
    const lastCall = changes.reduce((last, { call }) => Math.max(last, call), Number.NEGATIVE_INFINITY)
    this.#left = this.#left.filter((each) => !this.#isRead(each) || each.call > lastCall)
    do this.findNext()
    while (this.verdict === 'illegal' && this.steps - start < budget)
    return this.steps - start
  }

  findNext(): void {
    const { deadline } = this.#explaining
    this.verdict = 'unknown'
    if (deadline.isOver()) return
    const { partitions, explored, verdict } = check(this.#input.model, this.#left, deadline.limit(this.#limits))
    const [partition] = partitions
    this.steps += this.#left.length + explored
    this.verdict = verdict
    if (verdict !== 'illegal' || partition === undefined) return
    if (this.#input.anomalyAt === undefined || isLong(this.#recorded, this.#explaining)) {
      const [anomaly] = anomaliesOf({ input: this.#input, partition }, this.#explaining)
      const { key, kind, mentioned, time } = anomaly
      this.found.push({ key, kind, time, operations: mentioned, diagnose: () => anomaly })
      this.steps += stepsPerDiagnosis
      return
    }
    const stuck = partition.stuck ?? this.#bisected()
    if (stuck === undefined) {
      this.verdict = 'unknown'
      return
    }
    const named = this.#input.anomalyAt?.(stuck, this.#recorded)
    const hypotheses = new Hypotheses(this.#input.model, deadline)
    const evidence = named?.operations ?? this.#left
    // The response that is discarded must be the wrong one, also if the name blames another one already.
    const wrong = named?.focus?.wrong.id === stuck.id ? stuck : undefined
    const stale = staleEvidence(this.#input, hypotheses, { operations: this.#left, stuck, wrong, evidence })
    this.steps += this.#recorded.length + hypotheses.steps
    this.#record({ ...partition, stuck }, stuck, stale ?? named)
    this.#left = withoutResponse(this.#input.model, this.#left, stale?.focus?.wrong ?? stuck)
  }

  #bisected(): AnyOperation | undefined {
    const { explored, stuck } = longestPrefixBy(this.#explaining.deadline, this.#input.model, this.#left, this.#limits)
    this.steps += explored + (this.#left.length * Math.log2(this.#left.length + 1)) / 2
    return stuck
  }

  #record(
    partition: PartitionResult<AnyOperation>,
    stuck: AnyOperation,
    named: CoreExplanation<AnyOperation> | undefined,
  ): void {
    // If two responses contradict each other, the correct one may have been discarded. Then the wrong one causes
    // further anomalies that have no name.
    if (named === undefined && this.found.length > 0) return
    if (named?.kind === 'lost acknowledged write') {
      // Each later read shows the loss again.
      const change = named.operations?.findLast(({ id }) => id !== stuck.id)?.id
      if (this.#lost.has(change)) return
      this.#lost.add(change)
    }
    const diagnose = () =>
      diagnosed({ input: this.#input, partition }, named, { ...this.#explaining, isBlameSettled: true })
    const { kind = 'no order', operations = [stuck] } = named ?? {}
    this.found.push({
      key: partition.key,
      kind,
      time: timeOf(operations),
      wrongId: named?.focus?.wrong.id ?? stuck.id,
      operations,
      diagnose,
    })
  }

  #isRead({ input, output }: AnyOperation): boolean {
    return this.#input.model.readOnly?.(input, output) === true
  }
}

/** The example of a kind, with a core. The weaker guarantees are a matter of the whole key, so they are left out. */
function diagnosed(
  { input, partition }: Illegal,
  named: CoreExplanation<AnyOperation> | undefined,
  explaining: Explaining,
): Anomaly {
  const { anomaly: _anomaly, weaker: _weaker, ...plain } = input
  if (named === undefined) {
    // The whole key may show another anomaly, which has its own example.
    const { explain: _explain, ...unnamed } = plain
    return { ...anomaliesOf({ input: unnamed, partition }, explaining)[0], kind: 'no order' }
  }
  // The sentence may mention a response that was discarded.
  const mentioned = new Map(named.operations?.map((each) => [each.id, each]))
  const operations = [...partition.operations.filter(({ id }) => !mentioned.has(id)), ...mentioned.values()]
  const whole = { ...partition, operations: operations.sort(byCall) }
  // The name is known already, so the deadline must not take it away. The key is short.
  return anomaliesOf(
    { input: { ...plain, anomaly: () => named }, partition: whole },
    { ...explaining, deadline: noDeadline },
  )[0]
}
