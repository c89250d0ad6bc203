/**
 * Translates the runs of releases up to 0.2.0 when they are loaded. They kept many facts only in sentences, and 0.1.0
 * worded these differently. `../findings/older-releases.ts` applies the same patterns to their campaigns.
 *
 * Quoted evidence stays as it is. Each pattern applies to one field, and either matches only at its start or skips the
 * parts that may be quoted. The steps in `run.ts` come first; they handle the changes that raised the version of a file.
 */

import { contactOf } from '../../cluster/definitions/clients/client-errors.ts'
import type { Death } from '../../cluster/interfaces/crashes.ts'
import type { SystemEvent } from '../../cluster/interfaces/system-event.ts'
import type { FaultEvidence } from '../../nemesis/plan/plan.ts'
import { unservedNote } from '../../nemesis/recovery/baseline.ts'
import { withDescription, withFieldsOfSentences } from './older-sentences.ts'
import type { ShownOperation } from './operations.ts'
import type { Fact } from './origin.ts'
import { type Anomaly, hasNotBegun, noticeableLagMs, type Outcome, type SetupError } from './outcome.ts'
import { anomalyProblem, ruleProblem } from './problems.ts'
import type { Environment } from './run.ts'
import type { Trait } from './traits.ts'

type Phrases = readonly (readonly [old: RegExp, now: string])[]

export function translatedEnvironment(environment: Environment): Environment {
  const { mode, network, repeat, repeatsPlanFile } = environment
  const hosts = /^each node is a host of its own, in namespaces of Linux/
  return {
    ...environment,
    ...(network && { network: String(network).replace(hosts, 'each node has its own host, in Linux namespaces') }),
    ...(mode === 'sim' && repeatsPlanFile === undefined && repeat.includes(' --plan ') && { repeatsPlanFile: true }),
  }
}

/** Earlier releases recorded only in a note that `--fail-fast` had ended a simulation. */
export function withFailFast(environment: Environment, outcome: Outcome | undefined): Environment {
  const isNoted = environment.mode === 'sim' && outcome?.notes.some((note) => /^--fail-fast: /.test(note))
  return isNoted ? { ...environment, hasFailedFast: true } : environment
}

/** Earlier releases had the time of the freeze only in a note, rounded to milliseconds. This takes the earliest that fits. */
export function withFreeze(outcome: Outcome): Outcome {
  const [, seconds] = /^--fail-fast: .* frozen at ([\d.]+) s/m.exec(outcome.notes.join('\n')) ?? []
  return seconds === undefined ? outcome : { frozenAtUs: Math.round(Number(seconds) * 1e6) - 500, ...outcome }
}

/** Releases up to 0.6.0 called each node that had led a deposed leader. Their runs keep the names that their findings have. */
export function withNamedRoles(outcome: Outcome, { faultline }: Environment): Outcome {
  if (!/^0\.[0-6]\./.test(faultline)) return outcome
  const named = (fact: Fact): Fact =>
    fact.type === 'outdated'
      ? { ...fact, namedRole: fact.isLeader || fact.wasLeader || fact.successor ? 'deposed-leader' : 'follower' }
      : fact
  const problems = outcome.problems.map((each) =>
    Array.isArray(each.origin?.facts)
      ? { ...each, origin: { ...each.origin, facts: each.origin.facts.map(named) } }
      : each,
  )
  return { ...outcome, problems }
}

export function translatedEvent(event: SystemEvent): SystemEvent {
  if (event.type === 'protocol-error')
    return { ...event, what: event.what ?? `${event.node}: ${event.kind} (${event.detail})` }
  if (event.type !== 'node-dead' || event.cause !== undefined) return event
  const [, signal, code] = /^(?:disk: )?(?:(SIG[A-Z]+)|exit (\d+))\b/.exec(event.how) ?? []
  const [, crashPoint] = (event.wanted && /^crash point (\S+)$/.exec(event.how)) || []
  return {
    ...event,
    ...(crashPoint === undefined ? { cause: causeOfDeath(event) } : { cause: 'crash-point', crashPoint }),
    ...(signal !== undefined && { signal }),
    ...(code !== undefined && { exitCode: Number(code) }),
  }
}

function causeOfDeath({ how, stop, wanted, wasJoining }: Death): NonNullable<Death['cause']> {
  if (stop !== undefined) return 'stop'
  if (!wanted || wasJoining) return 'itself'
  return /^disk: /.test(how) ? 'disk' : how === 'power cut' ? 'power-cut' : 'kill'
}

export function translatedEvidence(evidence: FaultEvidence): FaultEvidence {
  const { effect, loss, planned } = evidence
  if (planned.fault !== 'power' || loss !== undefined || typeof effect !== 'string') return evidence
  const lost = [...effect.matchAll(/ lost ([\d,]+) unsynced bytes/g)].map(([, bytes = '']) => bytes.replaceAll(',', ''))
  if (lost.length === 0 && !effect.includes('the cut found no unsynced data')) return evidence
  const bytes = lost.reduce((sum, each) => sum + Number(each), 0)
  return { ...evidence, loss: { bytes, hasSparedFiles: effect.includes('kept, whether synced or not,') } }
}

/** Releases up to 0.5.0 left out an empty list of problems, and those up to 0.2.0 stored none at all. */
export type StoredOutcome = Omit<Outcome, 'problems'> & Partial<Pick<Outcome, 'problems'>>

export function translatedOutcome(stored: StoredOutcome): Outcome {
  // Later releases store `traits` in every outcome.
  const reworded = stored.traits === undefined ? rewordedOutcome(withProblems(stored), stored) : stored
  return withFieldsOfSentences(withProblems(reworded))
}

/** Derives the problems from the headline, unless the outcome lists them. */
export function withProblems(stored: StoredOutcome): Outcome {
  const { anomaly, cause, invariant, outcome, problems, title } = stored
  const headline = { outcome, cause, ...(title !== undefined && { title }), name: outcome, count: 1, timesUs: [] }
  return {
    ...stored,
    problems: problems ?? [
      ...(anomaly ? [anomalyProblem(withDescription(anomaly))] : []),
      ...(outcome === 'node-crash' ? [{ ...headline, type: 'crash' } as const] : []),
      ...(outcome === 'stuck' ? [{ ...headline, type: 'recovery' } as const] : []),
      ...(invariant ? [ruleProblem(invariant)] : []),
    ],
  }
}

function rewordedOutcome(outcome: Outcome, stored: StoredOutcome): StoredOutcome {
  const { anomaly, cause, notes, why } = outcome
  const setupError = outcome.outcome === 'harness' ? setupErrorIn(cause) : undefined
  const isInterrupted = [cause, ...notes].some((text) => /^the run was interrupted/.test(text))
  return {
    ...stored,
    cause: rewordedCause(cause),
    ...(why !== undefined && { why: rewordedWhy(why) }),
    traits: traitsIn(why ?? ''),
    ...(anomaly && { anomaly: translatedAnomaly(anomaly, cause) }),
    ...(setupError && { setupError }),
    ...(isInterrupted && { isInterrupted }),
    notes: notes.flatMap((note) => translatedNote(String(note), outcome) ?? []),
    asStored: outcome,
  }
}

function translatedAnomaly(anomaly: Anomaly, cause: string): Anomaly {
  const { class: kind, core, damage = damageIn(cause), sentence, weaker } = anomaly
  return {
    ...anomaly,
    // The name of the anomaly stood at the end of its sentence.
    sentence: ['', 'a ', 'an ', 'the '].reduce((text, word) => text.replace(`: ${word}${kind}.`, '.'), sentence),
    core: core.map(translatedOperation),
    ...(damage !== undefined && { damage }),
    ...(weaker && { weaker: { ...weaker, text: reworded(weaker.text, weakerPhrases) } }),
  }
}

function translatedOperation(operation: ShownOperation): ShownOperation {
  const [, name] = /^(T\d+): /.exec(operation.text) ?? []
  if (name === undefined) return operation
  return { ...operation, transaction: { name, isReadOnly: !/append|write/.test(operation.text) } }
}

/** `undefined` for a note that says nothing or misleads. */
function translatedNote(note: string, outcome: Outcome): string | undefined {
  const [, lagMs] = /^the tester's (?:event loop ran up to|own event loop was late by) (\d+) ms/.exec(note) ?? []
  if (lagMs !== undefined && (Number(lagMs) < noticeableLagMs || outcome.verdict === 'illegal')) return undefined
  if (hasNotBegun(outcome) && (lagMs !== undefined || note.startsWith('only 0 of 0 '))) return undefined
  const [, node, error = ''] = /^no op at (\S+) succeeded; the last error was: (.*)\. Is the address/s.exec(note) ?? []
  return node === undefined ? rewordedCause(note) : unservedNote(node, [{ error, contact: contactOf(error) }])
}

/** The number of lost appends, which stood at the start of the cause. */
export function damageIn(cause: string): string | undefined {
  const [, share, figures] =
    /^([\d.]+ %) of the acknowledged appends \(([\d,]+ of [\d,]+)\) are missing/.exec(cause) ?? []
  return share === undefined ? undefined : `${figures} acknowledged appends (${share})`
}

const setupErrors = [
  [/^the system did not start: no node completed/, 'trial'],
  [/^the system did not start/, 'start'],
  [/^[^:]*\bdefinition\b/, 'definition'],
  [/^the (\w+ of the )?workload\b|^the model cannot read/, 'workload'],
  [/^the fault \S+ \(/, 'fault'],
] as const

export function setupErrorIn(cause: string): SetupError | undefined {
  const [, kind] = setupErrors.find(([start]) => start.test(cause)) ?? []
  return kind && { kind, message: cause.replace(/^the system did not start: ?/, '') }
}

const traitPhrases = [
  [/had been (cut off from|partitioned from|isolated for)|was (isolated|partitioned from [^.]*) until /, 'partitioned'],
  [/did not lead|was not the leader/, 'not-leader'],
  [/after it had become the leader/, 'new-leader'],
  [/No fault had begun yet/, 'before-faults'],
  [/The run had no faults/, 'no-faults'],
] as const

export function traitsIn(why: string): Trait[] {
  return traitPhrases.filter(([phrase]) => phrase.test(why)).map(([, trait]) => trait)
}

/** For causes and notes, which may go on with the output of a program. */
const causePhrases: Phrases = [
  [/^(also node-crash: )?a node died that the tester had not killed \((\S+): /, '$1$2 exited unexpectedly ('],
  [/^([\d,]+ answered ops on [^:]* faults? that) bit\b/, '$1 took effect'],
  [/^([\d,]+) answered ops on (?:1 key of )?([^:]*): /, '$1 operations succeeded on $2. The history shows that '],
  [/^((?:also vacuous: )?only [\d,]+ of [\d,]+) ops were answered/, '$1 operations succeeded'],
  [/^no other node than (\S+) ever led, so no change of leaders/, 'only $1 was ever leader, so no failover'],
  [/^([^:(]*) had no observable effect, and may not have happened/, '$1 could not be confirmed'],
  [/^(the tester's [^:]* ms late): ops may look .*/, '$1, so shorter anomalies may have been missed'],
]

const weakerPhrases: Phrases = [
  [/^It is unknown whether the key is still sequentially consistent(\.|, but it)/, 'The key'],
  [/^The key$/, ''],
]

const whyPhrases: Phrases = [
  [/: it (had been|still believed|did not lead)/g, '. It $1'],
  [/(had been|it was) cut off from all other (nodes|members)/g, '$1 isolated'],
  [/(had been|it was) cut off from/g, '$1 partitioned from'],
  [/still believed that it led/g, 'still acted as leader'],
  [/It did not lead/g, 'It was not the leader'],
  [/; (\S+) had been leading for ([\d.]+ \S?s)/g, '. $1 had taken over $2 earlier'],
  [/ answered (this \w+|the \w+ at|T\d+)/g, ' served $1'],
  [/What broke first inside, at/g, 'The first Raft invariant broke at'],
]

/** Values stand in quotation marks, and the evidence of faults and deaths in parentheses, which may nest. */
const quoted = /("(?:[^"\\]|\\.)*"|\(.*\))/s

export function rewordedCause(cause: string): string {
  return reworded(cause, causePhrases)
}

export function rewordedWhy(why: string): string {
  return String(why)
    .split(quoted)
    .map((part, at) => (at % 2 === 0 ? reworded(part, whyPhrases) : part))
    .join('')
}

function reworded(text: string, phrases: Phrases): string {
  return phrases.reduce((result, [old, now]) => result.replace(old, now), text)
}
