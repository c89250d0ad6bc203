/** What can be wrong with a run besides an anomaly: crashes, a failed recovery, no verdict, or too little evidence. */
import type { HistoryEvent, Matched } from 'porcupine-ts/formats'
import { TrialError } from '../../cluster/clients/trial.ts'
import type { NodeId, SystemEvent } from '../../cluster/system/system.ts'
import { type FaultEvidence, faultsOf, type Plan } from '../../nemesis/plan.ts'
import { count, plural } from '../../results/report/figures.ts'
import { outcomeTitles } from '../../results/report/headline.ts'
import type { Anomaly, OutcomeName, SetupError } from '../../results/store/outcome.ts'
import type { Guarantee } from '../../workloads/definition/guarantee.ts'
import type { SessionResult } from '../session/result.ts'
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

/** Scenarios use a kind of fault by chance, perhaps once. Its lack of effect counts only after this many tries. */
const tellingTries = 3

/** The start of the cause, or of a note, of a run that has no final reads. */
export const interruptedCause = 'the run was interrupted'

export interface Finding {
  readonly outcome: OutcomeName
  readonly cause: string
  readonly title?: string
  readonly setupError?: SetupError
}

/** `detail` follows the name of the outcome in the title. */
export function finding(outcome: OutcomeName, cause: string, detail?: string): Finding {
  return { outcome, cause, ...(detail && { title: `${outcomeTitles[outcome]}: ${detail}` }) }
}

export function setupProblem(kind: SetupError['kind'], message: string, cause = message): Finding {
  return { ...finding('harness', cause), setupError: { kind, message } }
}

/** The failures of the tester or its setup that the session has seen, each once. */
export function harnessProblems({ events, harness, startError, workloadErrors = [] }: SessionResult): Finding[] {
  const inDefinition = events.flatMap((event) => (event.type === 'harness' && event.isInDefinition ? event.what : []))
  return [...new Set(harness)].map((cause, place) => {
    if (startError && place === 0)
      return setupProblem(startError instanceof TrialError ? 'trial' : 'start', startError.message, cause)
    if (inDefinition.includes(cause)) return setupProblem('definition', cause)
    return workloadErrors.includes(cause) ? setupProblem('workload', cause) : finding('harness', cause)
  })
}

/** The sentences of an anomaly, for places without a title. Those of the checker's models begin with their name. */
export function namedSentence({ class: kind, damage, sentence }: Anomaly): string {
  if (damage === undefined) return sentence
  const name = `${kind}: `
  return `${kind}, ${damage}: ${sentence.startsWith(name) ? sentence.slice(name.length) : sentence}`
}

/**
 * Adds storage errors of the tester to the result. The nodes use the same disk and may have crashed for the same
 * reason, so their crashes then count as `harness` too.
 */
export function withStoreErrors(result: SessionResult, errors: readonly string[]): SessionResult {
  if (errors.length === 0) return result
  const { harness, crashes } = result
  const deaths = crashes.map(({ node, how }) => `a node also exited unexpectedly (${node}: ${how})`)
  return { ...result, harness: [...new Set([...harness, ...errors, ...deaths])], crashes: [] }
}

/** Nodes that never came back. If commands had to bring them back, the commands may be wrong, and the system correct. */
export function absenceFindings({ crashes, events, recovery }: SessionResult): Finding[] {
  if (recovery?.absent === undefined) return []
  const { absent, behind, boundMs, servedMs } = recovery
  const notBack = `${boundMs / 1000} s after the last fault, ${absent.nodes.join(', ')} had not come back`
  if (!absent.isByCommand) {
    if (behind.length > 0 || crashes.length > 0) return [] // These are findings already.
    return absent.nodes.every((node) => hasDamagedFiles(node, events))
      ? [
          finding(
            'vacuous',
            `${notBack}, perhaps because of the files that faultline had damaged`,
            'damaged nodes did not come back',
          ),
        ]
      : [finding('stuck', notBack, `${absent.nodes.join(', ')} did not come back`)]
  }
  const title = 'A fault was not undone'
  const closed = absent.nodes.filter((node) => isStarting(node, events)).join(', ')
  if (closed !== '') {
    const advice = 'Does the command `restart` always start a node? If it does, see the log of the node'
    return [{ ...finding('harness', `${closed} accepted no connection after the restart. ${advice}`), title }]
  }
  // A cluster whose nodes all run and serve no request is stuck.
  if (servedMs === undefined) return []
  return [
    {
      ...finding('harness', `${notBack}. Do the commands \`restart\`, \`resume\` and \`heal\` undo their faults?`),
      title,
    },
  ]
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

export function recoveryFindings({ recovery, unread }: SessionResult): Finding[] {
  if (!recovery) return []
  if (unread.length > 0 && recovery.servedMs !== undefined) {
    const some = unread.slice(0, 3).join(', ')
    return [
      finding(
        'stuck',
        `after the recovery, ${plural(unread.length, 'key')} could not be read (${some}${unread.length > 3 ? ' …' : ''})`,
        `${plural(unread.length, 'key')} unreadable`,
      ),
    ]
  }
  const { servedMs, caughtUpMs, behind, boundMs } = recovery
  if (servedMs === undefined) {
    return [
      finding(
        'stuck',
        `${boundMs / 1000} s after the last fault, ${behind.join('; ')}`,
        `no service within ${boundMs / 1000} s`,
      ),
    ]
  }
  if (caughtUpMs !== undefined || behind.length === 0) return []
  return [
    finding(
      'stuck',
      `${boundMs / 1000} s after the last fault, some nodes had not caught up (${behind.join('; ')})`,
      `nodes still behind after ${boundMs / 1000} s`,
    ),
  ]
}

export function unknownFindings(
  { verdict, checker, undecided }: Omit<Verdict, 'problem'>,
  guarantee: Guarantee,
  reason?: string,
): Finding[] {
  if (verdict !== 'unknown') return []
  if (undecided === undefined) {
    return [finding('unknown', `the history does not show whether ${guarantee.text}${reason ? `: ${reason}` : ''}`)]
  }
  const cause = `the checker reached its limit after ${plural(checker.configurations, 'search step')} on ${plural(checker.partitions, 'key')}`
  const [first] = undecided
  return [
    finding(
      'unknown',
      first === undefined
        ? cause
        : `${cause}. ${first.text} That option belongs to npx faultline check, which can check this run again`,
      'the checker reached its limit',
    ),
  ]
}

export function vacuousFindings(
  { counts, verdict }: Omit<Verdict, 'problem'>,
  plan: Plan,
  result: SessionResult,
): Finding[] {
  const { evidence } = result
  if (result.isInterrupted) {
    const missing = result.recovery ? 'before its final reads' : 'before the recovery'
    return [finding('vacuous', `${interruptedCause} ${missing}`, 'interrupted')]
  }
  const refuted = evidence.find((each) => each.refuted !== undefined)
  if (refuted)
    return [
      finding(
        'vacuous',
        `the fault ${refuted.planned.fault} was refuted: ${refuted.refuted}`,
        `the fault ${refuted.planned.fault} did not happen`,
      ),
    ]
  // The final reads have a longer timeout, and alone they prove nothing.
  const isServed = result.history.some(({ timeUs, type }) => type === 'ok' && timeUs < plan.durationMs * 1000)
  if (!isServed && counts.info > 0 && plan.opTimeoutMs < shortTimeoutMs) {
    const advice = `The timeout of ${plan.opTimeoutMs} ms may be too short. Use --op-timeout 1000`
    return [finding('vacuous', `no operation of the main phase succeeded. ${advice}`, 'all operations timed out')]
  }
  const total = counts.ok + counts.fail + counts.info
  if (total === 0 && result.harness.length + result.crashes.length > 0) return [] // The clients never began.
  if (counts.ok < fewOks || counts.ok < total * fewOksShare) {
    // Few answers can still prove that a history is illegal.
    const meaning = verdict === 'illegal' ? '' : ', too few to prove anything'
    return [
      finding(
        'vacuous',
        `only ${count(counts.ok)} of ${plural(total, 'operation')} succeeded${meaning}`,
        'too few operations succeeded',
      ),
    ]
  }
  const { served, seconds } = servedUnderFaults(evidence, result.history)
  if (seconds >= fewestFaultSeconds && served < seconds * fewServedShare) {
    const text = `the system was down. From the first to the last fault, it served requests in only ${served} of ${seconds} seconds`
    return [finding('vacuous', text, 'the system was down')]
  }
  if (evidence.length === 0 && faultsOf(plan).length > 0)
    return [finding('vacuous', 'no scenario began in time', 'no fault began')]
  const tookEffect = evidence.some(({ effect }) => effect !== undefined)
  const needless = needlessFaults(plan, result)
  const kinds = [...new Set(evidence.map(({ planned }) => planned.fault))].filter((kind) => !needless.includes(kind))
  return kinds.flatMap((kind) => {
    const ofKind = evidence.filter(({ planned }) => planned.fault === kind)
    if (ofKind.some(({ effect }) => effect !== undefined)) return []
    if (tookEffect && ofKind.length < tellingTries && plan.scenarios && kind !== 'membership') return []
    const unconfirmed = ofKind.find((each) => each.unconfirmed !== undefined)?.unconfirmed
    if (unconfirmed !== undefined)
      return [
        finding('vacuous', `the fault ${kind} is unconfirmed: ${unconfirmed}`, `the fault ${kind} is unconfirmed`),
      ]
    const why =
      ofKind.map(({ skipped }) => skipped).find((reason) => reason !== undefined) ??
      'there is no evidence that it took effect'
    return [finding('vacuous', `the fault ${kind} had no effect: ${why}`, `the fault ${kind} had no effect`)]
  })
}

/**
 * The faults of links that began in a run whose nodes sent each other no message. The tester carries all messages of such
 * a system, so the run shows that the nodes work without links. In other systems, the messages may have bypassed it.
 */
export function needlessFaults({ system }: Plan, { evidence, hasSilentNodes }: SessionResult): string[] {
  if (system.nodes === 1 || !hasSilentNodes) return []
  return ['partition', 'weather'].filter((kind) =>
    evidence.some(({ beganUs, planned }) => planned.fault === kind && beganUs !== undefined),
  )
}

/** Without a trial before the run, a mistake in one operation of a definition shows only here. */
export function untriedFindings(recorded: readonly Matched[]): Finding[] {
  return [...Map.groupBy(recorded, ({ invocation }) => invocation.f)].flatMap(([f, ops]) => {
    if (ops.some(({ completion }) => completion?.type === 'ok')) return []
    const error = ops.findLast(({ completion }) => completion?.error !== undefined)?.completion?.error
    return finding(
      'vacuous',
      `${f} never succeeded in ${plural(ops.length, 'attempt')}. The last error was: ${error}`,
      `${f} never succeeded`,
    )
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
