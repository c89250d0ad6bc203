/** Decides the outcome of a run from its history, its faults and its recovery. */
import type { CheckOptions } from 'porcupine-ts'
import type { HistoryEvent, Matched } from 'porcupine-ts/formats'
import { failedExitsIn, joinNotes } from '../../cluster/crashes.ts'
import type { AuditResult, NodeId, SystemEvent } from '../../cluster/system.ts'
import { baselineNotes, unservedNote } from '../../nemesis/baseline.ts'
import { effectsText, sparedNotes } from '../../nemesis/node-faults.ts'
import { type FaultEvidence, faultsOf, type Plan } from '../../nemesis/plan.ts'
import { stopNotes } from '../../nemesis/restart-faults.ts'
import { count, plural, share } from '../../results/report/figures.ts'
import { upgradeOf, upgradeText } from '../../results/report/versions.ts'
import { type Explanation, whyOf } from '../../results/report/why.ts'
import { operationsOf } from '../../results/store/operations.ts'
import type { Outcome, OutcomeName } from '../../results/store/outcome.ts'
import { faultCounts, lostAppends } from '../../results/store/statistics.ts'
import { type Guarantee, guaranteeOf } from '../../workloads/definition/guarantee.ts'
import type { Workload } from '../../workloads/definition/workload.ts'
import type { SessionResult } from '../session/session.ts'
import { availabilityOf } from './availability.ts'
import { decide } from './decide.ts'
import { measure } from './durations.ts'
import type { Verdict } from './key-value.ts'

/** A run with fewer `ok` ops than this number, or this share of all ops, is `vacuous`. */
const fewOks = 50
const fewOksShare = 0.05
/**
 * A run is also `vacuous` if the system answered in less than this share of the seconds from the first fault to the end of
 * the last one. Correct nodes reach 27 % even if each fault stops all of them, and 42 % under random faults. A single
 * fault may fill a few seconds, so shorter times do not count.
 */
const fewServedShare = 0.1
const fewestFaultSeconds = 10
/** A healthy system may need longer than a timeout below this one. */
const shortTimeoutMs = 1000

/** Without final reads, two stale reads just before the end of a history look the same as a lost write. */
const unprovenLossNote =
  'the run ended before the final reads, so the write may still exist and the reads may only have been stale'

/** Scenarios use a kind of fault by chance, perhaps once. Its lack of effect counts only after this many tries. */
const tellingTries = 3

/** The start of the cause, or of a note, of a run that has no final reads. */
export const interruptedCause = 'the run was interrupted'

export interface Conditions {
  /** The longest delay of the tester's event loop. Absent in a simulation. */
  readonly lagMs?: number
  /** The audit of the nodes' traces. Absent if the system has none. */
  readonly audited?: AuditResult
  /** Where the files of the nodes are that `--fail-fast` has frozen. */
  readonly kept?: string
  /** Default: those of `decide`. */
  readonly limits?: CheckOptions
}

export function judge(plan: Plan, workload: Workload, result: SessionResult, conditions: Conditions = {}): Outcome {
  const { lagMs, audited = {}, kept = '', limits } = conditions
  const guarantee = guaranteeOf(workload, plan.workload.options, { faults: faultsOf(plan).map(({ fault }) => fault) })
  const recorded = operationsOf(result.history)
  const { history, isInterrupted } = result
  const decided = decide(guarantee, { events: history, recorded, isInterrupted }, limits)
  const { problem, reason, isVacuous, notes = [], ...verdict } = decided
  const { durations, mistake: unmeasured } = measure(workload, recorded)
  const { evidence } = result
  const mistakes = evidence.flatMap(({ mistake }) => mistake ?? [])
  const available = availabilityOf(plan, result, recorded)
  const findings: Finding[] = [
    ...mistakes.map((cause) => finding('harness', cause)),
    ...anomalyFindings(verdict, recorded),
    ...result.crashes.map((crash) => finding('node-crash', `a node died that the tester had not killed (${crash})`)),
    ...[[...new Set(result.harness)].filter((cause) => !mistakes.includes(cause)), problem ?? [], unmeasured ?? []]
      .flat()
      .map((cause) => finding('harness', cause)),
    ...absenceFindings(result),
    ...recoveryFindings(result),
    ...(audited.invariant ? [finding('invariant', audited.invariant.sentence)] : []),
    ...(available.anomaly ? [finding('illegal', available.anomaly.sentence)] : []),
    ...(problem === undefined && !isVacuous ? unknownFindings(verdict, guarantee, reason) : []),
    ...(problem === undefined ? vacuousFindings(verdict, plan, result) : []),
    ...(available.untested ? [finding('vacuous', available.untested)] : []),
    ...(workload.trial === undefined ? untriedFindings(recorded) : []),
    ...(isVacuous && reason ? [finding('vacuous', reason)] : []),
  ]
  const [worst] = findings
  const { core = [], mentioned, class: kind } = verdict.anomaly ?? {}
  const operations = mentioned === undefined ? core : core.filter((_, place) => mentioned.includes(place))
  const { events } = result
  const isolation = 'isolation' in plan.workload.options ? plan.system.options.isolation?.toString() : undefined
  const reads = Object.keys(workload.operations).filter((f) => workload.operations[f]?.readOnly)
  const explanation: Explanation =
    events.length === 0
      ? {}
      : whyOf({ events, faults: evidence, operations, reads, kind, isolation, invariant: audited.invariant })
  const judged: Outcome = {
    ...verdict,
    ...(available.anomaly && worst?.cause === available.anomaly.sentence && { anomaly: available.anomaly }),
    ...withoutFlapping(audited),
    outcome: worst?.outcome ?? 'valid',
    cause: worst?.cause ?? `${validCause(plan, verdict, result)}: ${guarantee.text}`,
    ...(worst?.outcome === 'stuck' && whyStuck(events)),
    ...explanation,
    ...(result.recovery ? { recovery: result.recovery } : {}),
    ...(result.traffic && { messages: result.traffic }),
    ...(durations.length > 0 && { durations }),
    nodes: result.nodes,
    faults: faultCounts(evidence),
    notes: [
      ...notes,
      ...shortenedNotes(result, plan),
      ...findings
        .slice(1)
        .filter(({ cause }) => !explanation.why?.includes(cause))
        // A run with a proven failure is not vacuous, so these notes do not say so.
        .map(({ outcome, cause }) => (outcome === 'vacuous' ? cause : `also ${outcome}: ${cause}`)),
      ...(available.notes ?? []),
      ...(result.onlyLeader !== undefined &&
      plan.system.nodes > 1 &&
      evidence.some(({ effect }) => effect !== undefined)
        ? [`no other node than ${result.onlyLeader} ever led, so no change of leaders was tested`]
        : []),
      ...(result.baseline ? baselineNotes(result.baseline) : []),
      ...unconfirmedNotes(evidence),
      ...needlessFaults(plan, result).map(
        (kind) => `the nodes sent each other no message, so the fault ${kind} could not affect them`,
      ),
      ...silentNotes(result),
      ...sparedNotes(events),
      ...stopNotes(events),
      ...removedExitNotes(result),
      ...joinNotes(events),
      ...Object.entries(plan.leftOut ?? {}).map(([fault, why]) => `the fault ${fault} was left out: ${why}`),
      ...(lagMs === undefined ? [] : [lagNote(lagMs)]),
    ],
  }
  return withAlarm(judged, result, kept)
}

/** Names the versions that the nodes ran in the end. */
function whyStuck(events: readonly SystemEvent[]): Explanation {
  const upgrade = upgradeOf(events)
  return upgrade === undefined ? {} : { why: `Nodes had been upgraded ${upgradeText(upgrade)}.` }
}

interface Finding {
  readonly outcome: OutcomeName
  readonly cause: string
}

function finding(outcome: OutcomeName, cause: string): Finding {
  return { outcome, cause }
}

/** The size of the damage comes first, if appends are lost. */
function anomalyFindings({ anomaly }: Omit<Verdict, 'problem'>, recorded: readonly Matched[]): Finding[] {
  if (anomaly === undefined) return []
  const { lost, acknowledged } = lostAppends(recorded)
  if (lost === 0) return [finding('illegal', anomaly.sentence)]
  const damage = `${share(lost, acknowledged)} of the acknowledged appends (${count(lost)} of ${count(acknowledged)})`
  return [finding('illegal', `${damage} are missing in the final reads: ${anomaly.sentence}`)]
}

/** Faults depose leaders, so it says little that one is elected again and again. */
function withoutFlapping({ readings = [], ...rest }: AuditResult): AuditResult {
  const kept = readings.filter(({ name }) => name !== 'flapping-leader')
  return kept.length === 0 ? rest : { ...rest, readings: kept }
}

/** Names nodes that may be silent because of a mistake in the definition of the system. */
function silentNotes({ events, history }: SessionResult): string[] {
  const errors = new Map<string, Set<string>>()
  const answered = new Set<string>()
  for (const { type, node, error } of history) {
    if (type === 'invoke' || node === undefined) continue
    if (error !== undefined) errors.set(node, (errors.get(node) ?? new Set<string>()).add(error))
    if (type === 'ok' || error === 'not_leader') answered.add(node)
  }
  const dead = new Set(events.flatMap((event) => (event.type === 'node-dead' ? event.node : [])))
  return [...errors]
    .filter(([node]) => !answered.has(node) && !dead.has(node))
    .map(([node, seen]) => unservedNote(node, [...seen]))
}

/** Our own nodes must keep running after their removal, so their exits are among the crashes. */
function removedExitNotes({ crashes, events }: SessionResult): string[] {
  const exits = failedExitsIn(events).filter(({ how, node }) => !crashes.includes(`${node}: ${how}`))
  if (exits.length === 0) return []
  const list = exits.map(({ how, node, timeUs }) => `${node} at ${seconds(timeUs)} (${how})`).join(', ')
  return [`removed nodes exited with an error: ${list}. That counts as no crash, but their logs may show a panic`]
}

function shortenedNotes({ shortened }: SessionResult, { durationMs }: Plan): string[] {
  if (shortened === undefined) return []
  const when = `after ${Math.round(shortened.timeUs / 1e6)} of ${durationMs / 1000} s`
  return [
    `the clients stopped ${when}, because ${shortened.reason}. To test for longer, use a campaign of several runs`,
  ]
}

function unconfirmedNotes(evidence: readonly FaultEvidence[]): string[] {
  const { length } = evidence.filter(({ unconfirmed }) => unconfirmed !== undefined)
  return length === 0 ? [] : [`${plural(length, 'fault')} had no observable effect, and may not have happened`]
}

/** If the tester runs late, ops seem to take longer than they did. That can hide an anomaly, but never cause one. */
function lagNote(lagMs: number): string {
  return (
    `the tester's event loop ran up to ${Math.round(lagMs)} ms late: ops may look that much longer than they were, ` +
    'and short anomalies may be missed'
  )
}

/** Nodes that never came back. If commands had to bring them back, the commands may be wrong, and the system correct. */
function absenceFindings({ crashes, events, recovery }: SessionResult): Finding[] {
  if (recovery?.absent === undefined) return []
  const { absent, behind, boundMs, servedMs } = recovery
  const notBack = `${boundMs / 1000} s after the last fault, ${absent.nodes.join(', ')} had not come back`
  if (!absent.isByCommand) {
    if (behind.length > 0 || crashes.length > 0) return [] // These are findings already.
    return absent.nodes.every((node) => hasDamagedFiles(node, events))
      ? [finding('vacuous', `${notBack}, perhaps because of the files that the tester had damaged`)]
      : [finding('stuck', notBack)]
  }
  const closed = absent.nodes.filter((node) => isStarting(node, events)).join(', ')
  if (closed !== '') {
    const advice = 'Does the command `restart` always start a node? If it does, see the log of the node'
    return [finding('harness', `${closed} accepted no connection after the restart. ${advice}`)]
  }
  // A cluster whose nodes all run and serve no request is stuck.
  if (servedMs === undefined) return []
  return [finding('harness', `${notBack}. Do the commands \`restart\`, \`resume\` and \`heal\` undo their faults?`)]
}

/** A correct node may refuse to work with damaged files. */
function hasDamagedFiles(node: NodeId, events: readonly SystemEvent[]): boolean {
  return events.some(
    (event) => event.type === 'disk-broken' && event.node === node && ['flip', 'truncate'].includes(event.how),
  )
}

function isStarting(node: NodeId, events: readonly SystemEvent[]): boolean {
  const lives = events.filter(({ type }) => ['node-dead', 'node-started', 'node-ready'].includes(type))
  return lives.findLast((event) => 'node' in event && event.node === node)?.type === 'node-started'
}

function recoveryFindings({ recovery, unread }: SessionResult): Finding[] {
  if (!recovery) return []
  if (unread.length > 0 && recovery.servedMs !== undefined) {
    const some = unread.slice(0, 3).join(', ')
    return [
      finding(
        'stuck',
        `after the recovery ${plural(unread.length, 'key')} could not be read (${some}${unread.length > 3 ? ' …' : ''})`,
      ),
    ]
  }
  const { servedMs, caughtUpMs, behind, boundMs } = recovery
  if (servedMs === undefined) {
    return [finding('stuck', `${boundMs / 1000} s after the last fault: ${behind.join('; ')}`)]
  }
  if (caughtUpMs !== undefined || behind.length === 0) return []
  return [
    finding('stuck', `${boundMs / 1000} s after the last fault some nodes had not caught up: ${behind.join('; ')}`),
  ]
}

function unknownFindings(
  { verdict, checker, undecided }: Omit<Verdict, 'problem'>,
  guarantee: Guarantee,
  reason?: string,
): Finding[] {
  if (verdict !== 'unknown') return []
  if (undecided === undefined) {
    return [finding('unknown', `it could not be decided whether ${guarantee.text}${reason ? `: ${reason}` : ''}`)]
  }
  const cause = `the checker gave up after ${checker.configurations.toLocaleString('en-US')} configurations over ${checker.partitions} keys`
  const [first] = undecided
  return [finding('unknown', first === undefined ? cause : `${cause}. ${first.text}`)]
}

function vacuousFindings({ counts, verdict }: Omit<Verdict, 'problem'>, plan: Plan, result: SessionResult): Finding[] {
  const { evidence } = result
  if (result.isInterrupted) {
    const missing = result.recovery ? 'before its last reads' : 'before the recovery'
    return [finding('vacuous', `${interruptedCause} ${missing}`)]
  }
  const refuted = evidence.find((each) => each.refuted !== undefined)
  if (refuted) return [finding('vacuous', `the fault ${refuted.planned.fault} was refuted: ${refuted.refuted}`)]
  // The final reads have a longer timeout, and alone they prove nothing.
  const isServed = result.history.some(({ timeUs, type }) => type === 'ok' && timeUs < plan.durationMs * 1000)
  if (!isServed && counts.info > 0 && plan.opTimeoutMs < shortTimeoutMs) {
    const advice = `The timeout of ${plan.opTimeoutMs} ms may be too short: use --op-timeout 1000`
    return [finding('vacuous', `no op of the main phase was answered. ${advice}`)]
  }
  const total = counts.ok + counts.fail + counts.info
  if (counts.ok < fewOks || counts.ok < total * fewOksShare) {
    // Few answers can still prove that a history is illegal.
    const meaning = verdict === 'illegal' ? '' : ', too few to prove anything'
    return [finding('vacuous', `only ${counts.ok} of ${total} ops were answered${meaning}`)]
  }
  const { served, seconds } = servedUnderFaults(evidence, result.history)
  if (seconds >= fewestFaultSeconds && served < seconds * fewServedShare) {
    const text = `the system was down: from the first to the last fault, it answered in only ${served} of ${seconds} seconds`
    return [finding('vacuous', text)]
  }
  if (evidence.length === 0 && faultsOf(plan).length > 0) return [finding('vacuous', 'no scenario began in time')]
  const tookEffect = evidence.some(({ effect }) => effect !== undefined)
  const needless = needlessFaults(plan, result)
  const kinds = [...new Set(evidence.map(({ planned }) => planned.fault))].filter((kind) => !needless.includes(kind))
  return kinds.flatMap((kind) => {
    const ofKind = evidence.filter(({ planned }) => planned.fault === kind)
    if (ofKind.some(({ effect }) => effect !== undefined)) return []
    if (tookEffect && ofKind.length < tellingTries && plan.scenarios && kind !== 'membership') return []
    const unconfirmed = ofKind.find((each) => each.unconfirmed !== undefined)?.unconfirmed
    if (unconfirmed !== undefined) return [finding('vacuous', `the fault ${kind} is unconfirmed: ${unconfirmed}`)]
    const why =
      ofKind.map(({ skipped }) => skipped).find((reason) => reason !== undefined) ??
      'there is no evidence that it took effect'
    return [finding('vacuous', `the fault ${kind} had no effect: ${why}`)]
  })
}

/**
 * The faults of links that began in a run whose nodes sent each other no message. The tester carries all messages of such
 * a system, so the run shows that the nodes work without links. In other systems, the messages may have bypassed it.
 */
function needlessFaults({ system }: Plan, { evidence, hasSilentNodes }: SessionResult): string[] {
  if (system.nodes === 1 || !hasSilentNodes) return []
  return ['partition', 'weather'].filter((kind) =>
    evidence.some(({ beganUs, planned }) => planned.fault === kind && beganUs !== undefined),
  )
}

/** Without a trial before the run, a mistake in one operation of a definition shows only here. */
function untriedFindings(recorded: readonly Matched[]): Finding[] {
  return [...Map.groupBy(recorded, ({ invocation }) => invocation.f)].flatMap(([f, ops]) => {
    if (ops.some(({ completion }) => completion?.type === 'ok')) return []
    const error = ops.findLast(({ completion }) => completion?.error !== undefined)?.completion?.error
    return finding('vacuous', `${f} never succeeded in ${plural(ops.length, 'attempt')}; the last error was: ${error}`)
  })
}

/** Counts the seconds from the first fault to the end of the last one, and those of them in which an op was answered. */
function servedUnderFaults(
  evidence: readonly FaultEvidence[],
  history: readonly HistoryEvent[],
): { readonly served: number; readonly seconds: number } {
  const secondOf = (timeUs: number): number => Math.floor(timeUs / 1_000_000)
  const times = evidence
    .filter(({ effect }) => effect !== undefined)
    .flatMap(({ beganUs, endedUs }) => [beganUs ?? [], endedUs ?? []].flat())
    .toSorted((a, b) => a - b)
  const [first, last] = [secondOf(times[0] ?? 0), secondOf(times.at(-1) ?? 0)]
  const answered = new Set<number>()
  for (const { type, timeUs } of history) if (type === 'ok') answered.add(secondOf(timeUs))
  return {
    served: [...answered].filter((second) => second >= first && second <= last).length,
    seconds: last - first + 1,
  }
}

function validCause(plan: Plan, { counts }: Omit<Verdict, 'problem'>, result: SessionResult): string {
  const { evidence } = result
  const needless = needlessFaults(plan, result)
  const faults = evidence.some(({ effect }) => effect !== undefined)
    ? `under ${effectsText(evidence, (effects) => `${plural(effects, 'fault')} that took effect`)}`
    : needless.length > 0
      ? `under ${needless.join(' and ')}, which could not affect them`
      : 'without any fault'
  const { name, nodes } = plan.system
  const ops = counts.ok.toLocaleString('en-US')
  return `${ops} answered ops on ${plural(counts.keys, 'key')} of ${name} (${plural(nodes, 'node')}), ${faults}`
}

/**
 * Adds the alarm of `--fail-fast` that ended the run. If
 * the whole history is valid after all, the alarm was a bug in the tester.
 */
function withAlarm(judged: Outcome, { frozen }: SessionResult, kept: string): Outcome {
  if (frozen === undefined) return judged
  const { alarm, timeUs } = frozen
  const where = alarm.key === undefined ? '' : ` on key ${alarm.key}`
  const note =
    `--fail-fast: the history became illegal${where} at ${seconds(alarm.time)}, and all nodes were frozen at ` +
    `${seconds(timeUs)}${kept}`
  const isLost = judged.anomaly?.class === 'lost acknowledged write'
  const notes = [note, ...(isLost ? [unprovenLossNote] : []), ...judged.notes]
  if (judged.verdict !== 'valid') return { ...judged, notes }
  const cause = `the monitor reported a violation${where} at ${seconds(alarm.time)}, but the history is linearizable`
  return { ...judged, outcome: 'harness', cause, notes: [`also ${judged.outcome}: ${judged.cause}`, ...notes] }
}

function seconds(us: number): string {
  return `${(us / 1e6).toFixed(3)} s`
}
