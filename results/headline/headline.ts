/**
 * The top of every report: the title, the test, the faults, the example, the cause, the clues, the advice and the trail. It is made from the stored
 * outcome alone, so the terminal, `test --json`, the pages and all summaries agree.
 */

import { asSentence, count, moment, plural, shortened } from '../format/figures.ts'
import { indented, prose, type TextLine } from '../format/lines.ts'
import type { Counts } from '../store/counts.ts'
import { type Failure, failureIn } from '../store/failure.ts'
import { isOnlyStale, type Origin } from '../store/origin.ts'
import type { Anomaly, ExposingTest, Outcome, SetupError, Warning, Words } from '../store/outcome.ts'
import type { Trail } from '../store/trail.ts'
import { adviceOf } from './advice.ts'
import { type ClueLine, clueLines } from './clues.ts'
import { testLines } from './exposing-test.ts'
import { payloadLines } from './payloads.ts'
import { faultLines } from './trail.ts'
import { explain } from './why.ts'
import { logHeading, outcomeTitles, wordsOf } from './words.ts'

export interface Headline {
  /** The name and the damage, short enough for a table cell: `Lost writes: 12 of 210 acknowledged appends (5.71 %)`. */
  readonly title: string
  /** What the clients saw, or what else decided the outcome, in whole sentences. May be empty. */
  readonly example: string
  /** What had happened to the nodes. Empty if nothing is known. */
  readonly cause: string
  /** As in `Explanation`. */
  readonly isCircumstantial?: true
  readonly test?: ExposingTest
  /** A heading and the faults that had hit the nodes. Empty if none had, or the run has no trail. */
  readonly faults: readonly string[]
  /** The code with a role, the store's new errors, and whether the failure needs payloads or a disk fault. */
  readonly clues: readonly ClueLine[]
  /** The hints of the audit about its messages, and the usual mistakes behind its broken rule. */
  readonly advice: readonly string[]
  readonly trail: Trail
  /** Lines that a program printed, such as the end of a crashed node's log. They may be many, so they come last. */
  readonly output: readonly string[]
  /** The first line of `output` is a sentence that introduces a log. */
  readonly hasLogHeading?: true
}

/** The headline of the failure with this id. By default, it is about what decided the outcome. */
export function headlineOf(outcome: Outcome | undefined, id?: string): Headline {
  const failure = failureIn(outcome, id)
  const subject = failure ?? outcome
  const { title, cause: text, log } = subject ? shownWords(subject, outcome?.counts) : unfinished
  const { why = (outcome?.warnings ?? []).map(warningText).join(' '), isCircumstantial } = explain(subject ?? {})
  const clues = subject?.origin?.clues
  const [example = '', ...output] = text.split('\n')
  return {
    title,
    example: asSentence(example),
    cause: why,
    ...(isCircumstantial && { isCircumstantial }),
    ...(failure?.test && { test: failure.test }),
    faults: faultLines(clues?.faults),
    clues: [...clueLines(clues), ...needLines(failure, outcome)],
    advice: adviceOf({ clues, rule: failure?.invariant?.rule, readings: outcome?.readings }),
    trail: clues?.trail ?? [],
    output: log ? [...output, logHeading(log.node), ...log.logEnd.split('\n')] : output,
    ...(log && { hasLogHeading: true }),
  }
}

const unfinished: Words & { title: string } = {
  title: 'Unfinished run',
  cause: 'The run ended before its history was checked.',
}

/** Below its title, the sentence need not name the failure. */
function shownWords(subject: Outcome | Failure, counts: Counts | undefined): Words & { title: string } {
  const words = wordsOf(subject)
  const titled = { ...words, title: words.title ?? outcomeTitles[subject.outcome] }
  if ('failures' in subject)
    return { title: words.title ?? outcomeTitle(subject), cause: subject.setupError?.message ?? words.cause }
  const { anomaly, invariant, origin } = subject
  if (anomaly) return { title: anomalyTitle(anomaly, origin, counts), cause: anomaly.description ?? anomaly.sentence }
  if (invariant)
    return { ...titled, cause: `${asSentence(words.cause)} The invariant broke at ${moment(invariant.timeUs)}.` }
  return words.log ? { ...titled, cause: `${words.cause}.` } : titled
}

/** What repetitions of the plan have shown about its disk faults and its payloads. */
function needLines(failure: Failure | undefined, outcome: Outcome | undefined): TextLine[] {
  const { diskNeed, payloadNeed } = failure ?? {}
  const result = diskNeed?.passesWithout ? 'passes' : 'also fails'
  const ofDisk = diskNeed ? [`The same plan ${result} without ${diskNeed.faults.join(' and ')}.`] : []
  return [...ofDisk.map(prose), ...(payloadNeed ? payloadLines(payloadNeed, outcome?.reproducer) : [])]
}

const warningTitles: Readonly<Record<Warning['kind'], string>> = {
  'memory-growth': 'the memory of a node kept growing',
  'few-successes': 'few operations succeeded',
  'no-failover': 'no failover was tested',
  'no-progress': 'a majority made no progress',
  'needless-election': 'no fault explains an election',
  'idle-lag': 'an idle node did not catch up',
}

export function warningText(warning: Warning): string {
  if ('excuse' in warning) return `${warning.sentence} This is no failure, because ${warning.excuse}.`
  if (warning.kind === 'few-successes')
    return `Only ${count(warning.ok)} of ${plural(warning.total, 'operation')} succeeded, so bugs are easily missed.`
  const { elected, isPromised, longestFaultUs, measuredUs, waited } = warning
  const seconds = (us: number): string => `${(us / 1e6).toFixed(1)} s`
  if (waited) {
    const stall = `No other node acknowledged a write in the ${seconds(waited.forUs)} without ${waited.absent.join(', ')}.`
    if (isPromised) return stall
    return (
      `${stall} If the system should fail over, add \`promises: { progress: clean-partitions }\`. ` +
      'That makes such a stall a failure, unless a correct system could stall too, as with nodes that never joined.'
    )
  }
  const outage = `Faults of up to ${seconds(longestFaultUs)} stopped all writes`
  if (measuredUs !== undefined)
    return `${outage}, because a failover takes ${seconds(measuredUs)}. Use longer faults, as with \`--fault-length ${Math.ceil((2 * measuredUs) / 1e6)}\`.`
  const successor =
    elected === undefined
      ? 'and no other node was seen to take over while they lasted'
      : `although ${elected} became leader during one`
  return `${outage}, ${successor}. \`check-system\` shows whether the system fails over, and how long that takes.`
}

/** The lines of a headline between its title and its trail. */
export function linesBelowTitle({ test, faults, example, cause, clues, advice, output }: Headline): TextLine[] {
  return [
    ...[...testLines(test), ...faults, example, cause].map(prose),
    ...clues.map(indented),
    ...[...advice, ...output].map(prose),
  ].filter(({ text }) => text !== '')
}

/** The field `example` of a summary. The sentence that introduces a log stays in its first line. */
export function exampleWithOutput({ example, output, hasLogHeading }: Headline): string {
  return hasLogHeading ? `${example} ${output.join('\n')}` : [example, ...output].join('\n')
}

/** A headline as campaigns and findings store it, because most of their runs are not kept. */
export interface StoredHeadline {
  readonly title: string
  /** The whole headline. Its first line has all sentences. */
  readonly cause: string
  /** `cause` without the title at its start. Default: all of `cause`. */
  readonly details?: string | undefined
  /** The name of the failure, with the capitals and the punctuation that a signature lacks. */
  readonly problemName?: string | undefined
  /** The id of the failure in its run. Absent if the headline is about something else, or if the id is unknown. */
  readonly failureId?: string | undefined
}

/** A campaign stores and prints many of these, so they have no faults, no trail and no advice. */
export function storedHeadlineOf(outcome: Outcome, id?: string): StoredHeadline {
  const { title, test, example, cause, clues, output } = headlineOf(outcome, id)
  const lines = [...testLines(test), ...clues.map(({ text }) => text), ...output]
  const textOf = (...sentences: string[]): string =>
    [sentences.filter((part) => part !== '').join(' '), ...lines].join('\n').trimEnd()
  const { id: failureId, name: problemName } = failureIn(outcome, id) ?? {}
  return { title, cause: textOf(`${title}.`, example, cause), details: textOf(example, cause), problemName, failureId }
}

/** The whole headline. Its first line has all sentences. */
export function explanationOf(outcome: Outcome, id?: string): string {
  return storedHeadlineOf(outcome, id).cause
}

/** `Stale read on key k3`, `Lost writes: 12 of 210 acknowledged appends (5.71 %)`, `Write skew in at least 2 transactions`. */
export function anomalyTitle(anomaly: Anomaly, origin?: Origin, counts?: Counts): string {
  const { class: kind = 'anomaly', core, damage, key } = anomaly
  if (isOnlyStale(origin)) return `Stale read or lost write on key ${shortened(key, 40)}`
  if (damage !== undefined) return `${plurals.get(kind) ?? nameOf(kind)}: ${damage}`
  const transactions = core.filter(({ transaction }) => transaction !== undefined).length
  // The key of a transaction is that of its whole store. The core is only one example, and others were not counted.
  if (transactions > 0) return `${nameOf(kind)} in at least ${plural(transactions, 'transaction')}`
  // Workloads about one object, such as a bank, give all their operations one key.
  return key === '' || counts?.keys === 1 ? nameOf(kind) : `${nameOf(kind)} on key ${shortened(key, 40)}`
}

/** The name of a kind of anomaly at the start of a title. */
export function nameOf(kind: string): string {
  return names.get(kind) ?? `${kind.charAt(0).toUpperCase()}${kind.slice(1)}`
}

/** Kinds whose own name would be a poor title. */
const names = new Map([
  ['no order', 'No valid order'],
  ['lost acknowledged write', 'Lost write'],
  ['replicas that differ', 'Diverged replicas'],
  ['value of a failed write', 'Read of a failed write'],
  ['phantom', 'Phantom value'],
  ['unavailable', 'Unavailable'],
])

/** The names of kinds before a number of cases. */
const plurals = new Map([
  ['lost acknowledged write', 'Lost writes'],
  ['lost write', 'Lost writes'],
  ['lost element', 'Lost elements'],
  ['lost item', 'Lost items'],
  ['duplicate id', 'Duplicate ids'],
  ['wrong total', 'Wrong totals'],
  ['phantom entry', 'Phantom entries'],
  ['aborted read', 'Aborted reads'],
  ['garbage read', 'Garbage reads'],
  ['intermediate read', 'Intermediate reads'],
  ['non-repeatable read', 'Non-repeatable reads'],
  ['internal inconsistency', 'Internal inconsistencies'],
  ['incompatible order', 'Incompatible orders'],
  ['duplicate item', 'Duplicate items'],
  ['wrong echo', 'Wrong echoes'],
  ['duplicate entry', 'Duplicate entries'],
  ['skipped entry', 'Skipped entries'],
])

/** The title names the part that the user has to fix. */
const setupTitles: Readonly<Record<SetupError['kind'], string>> = {
  trial: 'The nodes started, but their operations failed',
  start: 'The system did not start',
  definition: 'Error in the system definition',
  workload: 'Error in the workload',
  fault: 'Error in a custom fault',
  write: 'A write of a node was refused',
  overlay: "A node failed on faultline's overlay",
  signal: 'A signal interrupted a call of a node',
}

function outcomeTitle({ outcome, setupError, warnings }: Outcome): string {
  if (warnings) return `${outcomeTitles[outcome]}, but ${warnings.map(({ kind }) => warningTitles[kind]).join(' and ')}`
  return setupError === undefined ? outcomeTitles[outcome] : setupTitles[setupError.kind]
}
