/** What can be wrong with a run besides an anomaly: crashes, a failed recovery, no verdict, or too little evidence. */

import type { Matched } from 'porcupine-ts/formats'
import { TrialError } from '../../../cluster/definitions/clients/trial.ts'
import type { NodeId } from '../../../cluster/interfaces/system.ts'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import { noDataText } from '../../../nemesis/faults/node-faults.ts'
import { hasFailed, isOfLivenessCheck, planTimeUs } from '../../../nemesis/plan/liveness-check.ts'
import { type FaultEvidence, type HungNodes, type Plan, type Recovery, tookEffect } from '../../../nemesis/plan/plan.ts'
import { linkFaults } from '../../../nemesis/registry.ts'
import { ofNode, spansAt, timelineOf } from '../../../results/analysis/timeline/timeline.ts'
import { count, plural } from '../../../results/format/figures.ts'
import { hungText, outcomeTitles, waitText } from '../../../results/headline/words.ts'
import { invokedCount } from '../../../results/store/counts.ts'
import { type Failure, occurrences } from '../../../results/store/failure.ts'
import type { FailedRecovery, Reason, SetupError } from '../../../results/store/outcome.ts'
import type { Guarantee } from '../../../workloads/definition/guarantee.ts'
import type { Verdict } from './key-value.ts'
import { mainEndUs, type NodeResult, type SessionResult } from './session-result.ts'

/** A run with fewer `ok` ops than this number, or this share of the ops that a node could have served, is `vacuous`. */
export const fewOks = 50
const fewOksShare = 0.05
/**
 * A run is also `vacuous` if the system answered in less than this share of the seconds from the first fault to the end of
 * the last one. Correct nodes reach 27 % even if each fault stops all of them, and 42 % under random faults. A single
 * fault may fill a few seconds, so shorter times do not count.
 */
const fewServedShare = 0.1
const fewestFaultSeconds = 10
/** A healthy system may need longer than a timeout below this one. */
export const shortTimeoutMs = 1000

/** Scenarios use a kind of fault by chance, perhaps once. Its lack of effect counts only after this many attempts. */
const minAttempts = 3
/** If the seed has chosen the faults, a run with this many effective ones counts although a kind had no effect. */
const enoughEffects = 3

/** `detail` follows the name of the outcome in the title. */
export function reasonFor(outcome: Reason['outcome'], cause: string, detail?: string): Reason {
  return { outcome, cause, ...(detail && { title: `${outcomeTitles[outcome]}: ${detail}` }) }
}

export function setupReason(kind: SetupError['kind'], message: string, cause = message): Reason {
  return { ...reasonFor('harness', cause), setupError: { kind, message } }
}

/** The failures of the tester or its setup that the session has seen, each once. */
export function harnessReasons({ harness, startError }: NodeResult): Reason[] {
  return [...Map.groupBy(harness, ({ what }) => what)].flatMap(([cause, [first]], place) => {
    const kind = first?.kind
    if (startError && place === 0)
      return setupReason(startError instanceof TrialError ? 'trial' : 'start', startError.message, cause)
    // The evidence of a fault has its mistake, which ranks higher.
    if (kind === 'fault') return []
    return kind ? setupReason(kind, cause) : reasonFor('harness', cause)
  })
}

/**
 * Adds storage errors of the tester to the result. The nodes use the same disk and may have crashed for the same
 * reason, so their crashes then count as `harness` too.
 */
export function withStoreErrors(result: SessionResult, errors: readonly string[]): SessionResult {
  if (errors.length === 0) return result
  const { harness, crashes } = result
  const deaths = crashes.map(({ node, how }) => `a node also exited unexpectedly (${node}: ${how})`)
  return { ...result, harness: [...harness, ...[...errors, ...deaths].map((what) => ({ what }))], crashes: [] }
}

/** Nodes that never came back. If commands had to bring them back, the commands may be wrong, and the system correct. */
export function absenceReasons({
  crashes,
  events,
  evidence,
  recovery,
}: Pick<SessionResult, 'crashes' | 'events' | 'recovery'> & { readonly evidence: Beginnings }): (Reason | Failure)[] {
  if (recovery?.absent === undefined) return []
  const { absent, behind, boundMs, servedMs } = recovery
  const notBack = `${waitText(boundMs, hadFault(evidence))}, ${absent.nodes.join(', ')} had not come back`
  if (!absent.isByCommand) {
    if (behind.length > 0 || crashes.length > 0) return [] // A lag or a crash is a failure already.
    return absent.nodes.every((node) => hasDamagedFiles(node, events))
      ? [
          reasonFor(
            'vacuous',
            `${notBack}, perhaps because of the files that faultline had damaged`,
            'damaged nodes did not come back',
          ),
        ]
      : [failedRecovery('node did not come back', recovery, evidence)]
  }
  const title = 'A fault was not undone'
  const { starting } = timelineOf(events)
  const closed = absent.nodes.filter((node) => ofNode(starting, node).at(-1)?.toUs === Infinity).join(', ')
  if (closed !== '') {
    const advice = 'Does the command `restart` always start a node? If it does, see the log of the node'
    return [{ ...reasonFor('harness', `${closed} accepted no connection after the restart. ${advice}`), title }]
  }
  // A cluster whose nodes all run and serve no request is stuck.
  if (servedMs === undefined) return []
  return [
    {
      ...reasonFor('harness', `${notBack}. Do the commands \`restart\`, \`resume\` and \`heal\` undo their faults?`),
      title,
    },
  ]
}

type Beginnings = readonly Pick<FaultEvidence, 'beganUs'>[]

function hadFault(evidence: Beginnings): boolean {
  return evidence.some(({ beganUs }) => beganUs !== undefined)
}

/** A correct node may refuse to work with damaged files. */
function hasDamagedFiles(node: NodeId, events: readonly SystemEvent[]): boolean {
  return events.some(
    (event) => event.type === 'disk-broken' && event.node === node && ['flip', 'truncate'].includes(event.how),
  )
}

function hadDiskError(node: NodeId, events: readonly SystemEvent[]): boolean {
  const { disks, starting } = timelineOf(events)
  const startedUs = ofNode(starting, node).at(-1)?.fromUs ?? -Infinity
  return ofNode(disks, node).some(({ how, toUs }) => how !== 'slow' && toUs > startedUs)
}

/** A hung node may also be behind or unreadable. That is one failure, so the hang is then only a note. */
export function recoveryFailures(result: SessionResult): Failure[] {
  const failures = serviceFailures(result)
  const { evidence, recovery } = result
  if (failures.length > 0 || !recovery?.hung || exemptionFor(recovery.hung, result) !== undefined) return failures
  return [failedRecovery('hung node', recovery, evidence)]
}

/** Whether a stall has failed the run, and was not over at its end. */
export function endsStalled(result: SessionResult): boolean {
  const { isInterrupted, isRecoveryUndecided = false, livenessResults = [] } = result
  const lacksProgress = livenessResults.some(({ absences }) => absences.some(hasFailed))
  return !isInterrupted && (recoveryFailures(result).length > 0 || (lacksProgress && isRecoveryUndecided))
}

/** Names the hung nodes that are not reported as a separate failure. */
export function hungNotes(result: SessionResult): string[] {
  const { hung } = result.recovery ?? {}
  if (hung === undefined) return []
  if (serviceFailures(result).length > 0) return [hungText(hung)]
  const exemption = exemptionFor(hung, result)
  return exemption === undefined ? [] : [`${hungText(hung)}. This does not count as stuck, because ${exemption}`]
}

/** Says why a failed recovery may have had less than its whole time. */
export function shortWaitNotes(result: SessionResult): string[] {
  const { silent } = result.recovery ?? {}
  if (silent === undefined || recoveryFailures(result).length === 0) return []
  const why = silent.isHangKnown
    ? 'An earlier run of the campaign has waited for the whole limit, so this one did not'
    : 'Later waits were cut short for that reason'
  return [`${silent.nodes.join(', ')} let every request time out for ${Math.round(silent.forMs / 1000)} s. ${why}`]
}

function exemptionFor(
  { mayBeNormal, nodes, refusals = [] }: HungNodes,
  { crashes, events }: SessionResult,
): string | undefined {
  if (mayBeNormal) return 'healthy followers of this system may ignore requests'
  if (crashes.length > 0) return 'a crash may explain it'
  if (nodes.every((node) => refusals.some((each) => each.node === node) && hadDiskError(node, events)))
    return 'a node may refuse requests from a disk error until its restart'
  return nodes.every((node) => hasDamagedFiles(node, events)) ? 'faultline had damaged files there' : undefined
}

function serviceFailures({ evidence, recovery, unread }: SessionResult): Failure[] {
  if (!recovery) return []
  const { servedMs, caughtUpMs, behind } = recovery
  if (servedMs === undefined) return [failedRecovery('no service', recovery, evidence)]
  if (unread.length > 0) {
    const some = { count: unread.length, keys: unread.slice(0, 3) }
    return [{ ...failedRecovery('unreadable keys', recovery, evidence), unread: some }]
  }
  return caughtUpMs !== undefined || behind.length === 0
    ? []
    : [failedRecovery('nodes still behind', recovery, evidence)]
}

/** A failed recovery is a state at the end of the run, so it has no time. */
export function failedRecovery(name: FailedRecovery['name'], wait: Recovery, evidence: Beginnings) {
  return { type: 'recovery', outcome: 'stuck', ...occurrences(name, []), wait, hadFault: hadFault(evidence) } as const
}

export function unknownReasons(
  { verdict, checker, undecided }: Omit<Verdict, 'problem'>,
  guarantee: Guarantee,
  reason?: string,
): Reason[] {
  if (verdict !== 'unknown') return []
  if (undecided === undefined) {
    return [reasonFor('unknown', `the history does not show whether ${guarantee.text}${reason ? `: ${reason}` : ''}`)]
  }
  const cause = `the checker reached its limit after ${plural(checker.configurations, 'search step')} on ${plural(checker.partitions, 'key')}`
  const [first] = undecided
  return [
    reasonFor(
      'unknown',
      first === undefined
        ? cause
        : `${cause}. ${first.text} That option belongs to npx faultline check, which can check this run again`,
      'the checker reached its limit',
    ),
  ]
}

export function vacuousReasons(
  { counts, verdict }: Omit<Verdict, 'problem'>,
  plan: Plan,
  result: SessionResult,
): Reason[] {
  // The faults of liveness checks are no substitute for those that the run was meant to test.
  const evidence = result.evidence.filter((each) => !isOfLivenessCheck(each))
  if (result.isInterrupted) {
    const missing = result.recovery ? 'before its final reads' : 'before the recovery'
    const hasRunaway = result.crashes.some(({ cause }) => cause === 'runaway')
    const how = hasRunaway ? 'ended with its runaway node' : 'was interrupted'
    return [reasonFor('vacuous', `the run ${how}${hasRunaway ? ',' : ''} ${missing}`, 'interrupted')]
  }
  const refuted = evidence.find((each) => each.refuted !== undefined)
  if (refuted)
    return [
      reasonFor(
        'vacuous',
        `the fault ${refuted.planned.fault} was refuted: ${refuted.refuted}`,
        `the fault ${refuted.planned.fault} did not happen`,
      ),
    ]
  // The final reads have a longer timeout, and alone they prove nothing.
  const endUs = mainEndUs(plan, { livenessResults: result.livenessResults })
  const isServed = result.history.some(({ timeUs, type }) => type === 'ok' && timeUs < endUs)
  if (!isServed && counts.info > 0 && plan.opTimeoutMs < shortTimeoutMs) {
    const advice = `The timeout of ${plan.opTimeoutMs} ms may be too short. Use --op-timeout 1000`
    return [reasonFor('vacuous', `no operation of the main phase succeeded. ${advice}`, 'all operations timed out')]
  }
  const total = invokedCount(counts)
  if (total === 0 && result.harness.length + result.crashes.length > 0) return [] // The clients never began.
  if (counts.ok < fewOks || counts.ok < (total - refusedByDeadNodes(result)) * fewOksShare) {
    // Few answers can still prove that a history is illegal.
    const meaning =
      verdict === 'illegal' || result.crashes.length > 0 || result.livenessResults?.at(-1)?.isLast
        ? ''
        : ', too few for a pass'
    return [
      reasonFor(
        'vacuous',
        `only ${counts.ok === total ? '' : `${count(counts.ok)} of `}${plural(total, 'operation')} succeeded${meaning}`,
        'too few operations succeeded',
      ),
    ]
  }
  const { served, seconds } = servedUnderFaults(evidence, result)
  if (seconds >= fewestFaultSeconds && served < seconds * fewServedShare) {
    const others = result.livenessResults?.length ? ' outside of liveness checks' : ''
    const text = `from the first to the last fault, the system served requests in only ${served} of ${seconds} seconds${others}`
    return [reasonFor('vacuous', text, 'the system was down')]
  }
  if (evidence.length === 0 && plan.scenarios?.list.some(({ steps }) => steps.some(({ step }) => step === 'begin'))) {
    const others = result.evidence.length > 0 ? ', and the faults of liveness checks do not count' : ''
    const text = `no scenario began in time${others}. Raise --time`
    const detail = `no fault began${others && ' outside of liveness checks'}`
    return [{ ...reasonFor('vacuous', text, detail), isOfIdleFault: true }]
  }
  // A power cut that met no data is still a kill, which is enough unless the user has asked for power cuts.
  const isEnough = (fault: FaultEvidence): boolean =>
    plan.planning?.hasDrawnFaults ? fault.effect !== undefined : tookEffect(fault)
  const effects = evidence.filter(isEnough).length
  if (plan.planning?.hasDrawnFaults && effects >= enoughEffects) return []
  const needless = needlessFaults(plan, result)
  // Slow syncs only accompany other faults, and a store may never sync.
  const required = evidence.filter(({ planned }) => !planned.target.isOfSyncs)
  const kinds = [...new Set(required.map(({ planned }) => planned.fault))].filter((kind) => !needless.includes(kind))
  return kinds.flatMap((kind) => {
    const ofKind = required.filter(({ planned }) => planned.fault === kind)
    if (ofKind.some(isEnough)) return []
    if (effects > 0 && ofKind.some(({ isUnsimulated }) => isUnsimulated)) return []
    if (effects > 0 && ofKind.length < minAttempts && plan.scenarios && kind !== 'membership') return []
    const unconfirmed = ofKind.find((each) => each.unconfirmed !== undefined)?.unconfirmed
    if (unconfirmed !== undefined)
      return [
        reasonFor('vacuous', `the fault ${kind} is unconfirmed: ${unconfirmed}`, `the fault ${kind} is unconfirmed`),
      ]
    const why =
      ofKind
        .map(({ hasNoData, skipped }) => (hasNoData ? noDataText : skipped))
        .find((reason) => reason !== undefined) ?? 'there is no evidence that it took effect'
    const idle = `the fault ${kind} had no effect`
    return [{ ...reasonFor('vacuous', `${idle}: ${why}`, idle), isOfIdleFault: true }]
  })
}

/**
 * The faults of links that began in a run whose nodes sent each other no message. The tester carries all messages of such
 * a system, so the run shows that the nodes work without links. In other systems, the messages may have bypassed it.
 */
export function needlessFaults({ system }: Plan, { evidence, hasSilentNodes }: SessionResult): string[] {
  if (system.nodes === 1 || !hasSilentNodes) return []
  return linkFaults.filter((kind) =>
    evidence.some(({ beganUs, planned }) => planned.fault === kind && beganUs !== undefined),
  )
}

/** Without a trial before the run, a mistake in one operation of a definition shows only here. */
export function untriedReasons(recorded: readonly Matched[]): Reason[] {
  return [...Map.groupBy(recorded, ({ invocation }) => invocation.f)].flatMap(([f, ops]) => {
    if (ops.some(({ completion }) => completion?.type === 'ok')) return []
    const error = ops.findLast(({ completion }) => completion?.error !== undefined)?.completion?.error
    return reasonFor(
      'vacuous',
      `${f} never succeeded in ${plural(ops.length, 'attempt')}. The last error was: ${error}`,
      `${f} never succeeded`,
    )
  })
}

/** Counts the ops that failed at a node between its death and its return. They fail at once, so there can be very many. */
function refusedByDeadNodes({ events, history }: SessionResult): number {
  const down = Map.groupBy(timelineOf(events).down, ({ node }) => node)
  return history.filter(
    ({ node = '', timeUs, type }) => type === 'fail' && spansAt(down.get(node) ?? [], timeUs).length > 0,
  ).length
}

/** Counts the seconds from the first fault to the end of the last one, and those of them in which an op was answered. */
function servedUnderFaults(
  evidence: readonly FaultEvidence[],
  { livenessResults, history }: SessionResult,
): { readonly served: number; readonly seconds: number } {
  const secondOf = (timeUs: number): number => Math.floor(planTimeUs(timeUs, livenessResults) / 1_000_000)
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
