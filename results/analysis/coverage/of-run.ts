/** The coverage points of one run. For each that it has not reached, names the change that would reach it. */

import type { Mode } from '../../../cluster/interfaces/runtime.ts'
import type { Report, SystemKind } from '../../../cluster/interfaces/system-kind.ts'
import { isDefinitionFile } from '../../../cluster/systems/load.ts'
import type { FaultEvidence, Plan } from '../../../nemesis/plan/plan.ts'
import { whyNotInjected } from '../../../nemesis/registry.ts'
import type { Outcome } from '../../store/outcome.ts'
import { leadershipsOf, pollLagUs } from '../timeline/leaderships.ts'
import {
  type CoveragePointName,
  countCoveragePoints,
  coveragePointNames,
  type GeneralCoveragePoint,
  isOfRaft,
  type RaftCoveragePoint,
  type Recording,
} from './count.ts'

/** The number of times that a run has reached each coverage point, or why it has not. */
export type RunCoveragePoints = Readonly<Partial<Record<CoveragePointName, number | Miss>>>

export interface Miss {
  readonly obstacle: (typeof obstacles)[number]
  readonly advice: string
  /** The system lacks the ability, so the advice only says why. */
  readonly hasNoRemedy?: true
  /** The only kind of fault that leads to the coverage point, if there is one. */
  readonly fault?: string
  /** The system does not report the coverage point, so it may have occurred. */
  readonly isUnobserved?: true
}

/** From the most basic obstacle to that of a run which had all it needed. */
export const obstacles = ['nodes', 'system', 'faults', 'chance'] as const

export interface RecordedRun extends Recording {
  readonly mode: Mode
  readonly plan: Plan
  readonly kind: SystemKind
  readonly evidence: readonly FaultEvidence[]
  readonly outcome?: Pick<Outcome, 'audited' | 'repeatedWrites'> | undefined
}

export function coveragePointsOf(run: RecordedRun): RunCoveragePoints {
  const counts = countCoveragePoints(run, run.kind.isBlackBox ? pollLagUs : 0)
  const { audited, repeatedWrites } = run.outcome ?? {}
  // The built-in store has traces instead.
  const isRaft = run.kind.protocol === 'raft' && (run.kind.isBlackBox || audited !== undefined)
  const entries = coveragePointNames.flatMap((name): [CoveragePointName, number | Miss][] => {
    if (isOfRaft(name)) return isRaft ? [[name, audited?.reached?.[name] || raftMiss(name, run)]] : []
    if (name === 'repeated-write') {
      const isListed = run.kind.promises?.exactlyOnce ?? repeatedWrites !== undefined
      return isListed ? [[name, repeatedWrites || repetitionMiss(run)]] : []
    }
    const inMessages = name === 'snapshot-installed' ? audited?.reached?.[name] : undefined
    const unobserved = inMessages === undefined ? whyUnobserved(name, run) : undefined
    if (unobserved === undefined) return [[name, counts[name] || inMessages || missOf(name, run)]]
    const nodes = tooFewNodes(name, run)
    if (nodes === undefined) return [[name, { obstacle: 'system', ...unobserved, isUnobserved: true }]]
    const advice = `${unobserved.advice} ${nodes.advice}`
    return [[name, { obstacle: 'nodes', ...unobserved, ...nodes, advice, isUnobserved: true }]]
  })
  return Object.fromEntries(entries)
}

/** The fault that leads to each coverage point most directly. */
const raftFaults: Readonly<Record<RaftCoveragePoint, string>> = {
  'stale-candidate': 'partition',
  'log-truncated': 'partition:isolate-leader',
  'late-reply': 'pause,weather',
}

function raftMiss(name: RaftCoveragePoint, run: RecordedRun): Miss {
  if (run.outcome?.audited?.reached)
    return { obstacle: 'chance', advice: `Use more runs, or \`${commandWith(raftFaults[name], run)}\`.` }
  const advice = 'Only the audit of messages sees these, and it was off or understood too little.'
  return { obstacle: 'system', advice, isUnobserved: true }
}

function repetitionMiss({ kind, outcome }: RecordedRun): Miss {
  if (outcome?.repeatedWrites === undefined)
    return { obstacle: 'system', advice: 'No write was sent with both `{clientId}` and `{serial}`.' }
  if (kind.promises?.exactlyOnce)
    return { obstacle: 'chance', advice: 'Use more runs that draw their settings, from a seed such as `v6-1`.' }
  const advice =
    'If the store never executes a `{clientId}` and `{serial}` twice, add `promises: { exactlyOnce: true }`.'
  return { obstacle: 'system', advice }
}

interface Needs {
  readonly hasPeers: boolean
  /** One of these faults must occur. The advice names the first that the system supports. */
  readonly faults: readonly string[]
}

const needs: Readonly<Record<GeneralCoveragePoint, Needs>> = {
  'leader-change': { hasPeers: true, faults: ['kill:leader', 'partition:isolate-leader', 'pause:leader'] },
  'deposed-leader': { hasPeers: true, faults: ['pause:leader', 'partition:isolate-leader'] },
  'lagging-restart': { hasPeers: true, faults: ['kill:one'] },
  'snapshot-taken': { hasPeers: false, faults: [] },
  'snapshot-installed': { hasPeers: true, faults: [] },
  'unsynced-power-cut': { hasPeers: false, faults: ['power'] },
  'crash-point': { hasPeers: false, faults: ['crash-point'] },
}

type Lack = NonNullable<SystemKind['lacks']>[number]

/** What a system must do for a run to reach a coverage point. */
const abilities: Readonly<Partial<Record<GeneralCoveragePoint, Lack>>> = {
  'leader-change': 'failover',
  'deposed-leader': 'failover',
  'snapshot-taken': 'snapshots',
  'snapshot-installed': 'snapshots',
  'unsynced-power-cut': 'disk',
  'crash-point': 'crash points',
}

const lackTexts: Readonly<Record<Lack, string>> = {
  failover: 'The leader of this system never changes.',
  snapshots: 'These nodes take no snapshots.',
  disk: 'These nodes keep nothing on disk.',
  'crash points': 'These nodes have no crash points.',
}

/** The events that show a coverage point. A log that names only elections does not show when the old leader stepped down. */
const shownBy: Readonly<Partial<Record<GeneralCoveragePoint, readonly Report[]>>> = {
  'leader-change': ['leader-elected'],
  'deposed-leader': ['leader-elected', 'leader-deposed'],
  'snapshot-taken': ['snapshot-taken'],
  'snapshot-installed': ['snapshot-installed'],
}

type Advice = Pick<Miss, 'advice' | 'hasNoRemedy'>

/** Returns how to make the system report the coverage point; `undefined` if it does. */
function whyUnobserved(name: GeneralCoveragePoint, { kind, plan }: RecordedRun): Advice | undefined {
  if ((shownBy[name] ?? []).every((report) => kind.reports.includes(report))) return undefined
  const { reportingFields = [] } = kind
  const add = (field: string, condition: string): Advice => ({
    advice: isDefinitionFile(plan.system.name)
      ? `If the store ${condition}, add \`${field}\` to the definition.`
      : `The built-in definition has no \`${field}\`. Your own definition can have it.`,
  })
  if (abilities[name] === 'failover')
    return reportingFields.includes('leads')
      ? add('leads', 'elects a leader')
      : { advice: 'These nodes cannot report their leader.', hasNoRemedy: true }
  return reportingFields.includes('logEvents')
    ? add(`logEvents.${name}`, 'takes snapshots')
    : { advice: 'Only a definition that starts its nodes, and is not for Maelstrom, can have `logEvents`.' }
}

function tooFewNodes(name: GeneralCoveragePoint, { kind, plan }: RecordedRun): Advice | undefined {
  if (!needs[name].hasPeers || plan.system.nodes > 1) return undefined
  return kind.nodes.max === 1
    ? { advice: 'The system has only one node.', hasNoRemedy: true }
    : { advice: 'This needs several nodes. Use `--nodes 3`.' }
}

function missOf(name: GeneralCoveragePoint, run: RecordedRun): Miss {
  const { mode, plan, kind, evidence } = run
  const nodes = tooFewNodes(name, run)
  if (nodes !== undefined) return { obstacle: 'nodes', ...nodes }
  const lack = kind.lacks?.find((each) => each === abilities[name])
  if (lack !== undefined) return { obstacle: 'system', advice: lackTexts[lack], hasNoRemedy: true }
  const { faults } = needs[name]
  if (faults.length === 0) return snapshotMiss(name, run)
  const only = faults.length === 1 && { fault: withoutTarget(faults.join()) }
  const runtime = kind.runtimes[mode]
  const whyNot = (fault: string): string | undefined => runtime && whyNotInjected(fault, runtime, plan.system)
  const fault = faults.find((each) => whyNot(each) === undefined)
  if (fault === undefined) {
    const reasons = faults.map((each) => `The fault ${withoutTarget(each)} is not supported here: ${whyNot(each)}.`)
    return { obstacle: 'system', advice: reasons.join(' '), hasNoRemedy: true, ...only }
  }
  const hasBegun = evidence.some(
    ({ planned, beganUs }) => beganUs !== undefined && planned.fault === withoutTarget(fault),
  )
  if (hasBegun) return { obstacle: 'chance', advice: harderFault(name, fault, run), ...only }
  const advice = `This needs ${faults.length > 1 ? 'a fault such as' : 'the fault'} ${withoutTarget(fault)}. Use \`${commandWith(fault, run)}\``
  return { obstacle: 'faults', advice: `${advice}.`, ...only }
}

function snapshotMiss(name: GeneralCoveragePoint, { kind, outcome, plan: { system } }: RecordedRun): Miss {
  const isTaken = name === 'snapshot-taken'
  const { options: wanted, sentOnlyIf } = kind.frequentSnapshots ?? {}
  if (wanted === undefined) {
    if (!isTaken && outcome?.audited?.mapping.snapshot)
      return {
        obstacle: 'chance',
        advice: 'Snapshots were sent, but no follower was seen to continue after one. Use more runs.',
      }
    const seen =
      !isTaken && outcome?.audited?.reached
        ? 'No snapshot was sent'
        : `No line of the logs matched \`logEvents.${name}\``
    return { obstacle: 'system', advice: `${seen}. ${thresholdAdvice(system.options)}` }
  }
  const flags = Object.entries(wanted).flatMap(([option, value]) =>
    system.options[option] === value ? [] : `--set ${option}=${value}`,
  )
  if (flags.length > 0)
    return { obstacle: 'system', advice: `Use \`${flags.join(' ')}\`${isTaken ? '' : ' with the fault kill'}.` }
  const rarely = sentOnlyIf === undefined ? '' : ` The leader sends one only if ${sentOnlyIf}.`
  return {
    obstacle: 'chance',
    advice: isTaken ? 'Use a longer `--time`.' : `Use more runs with the fault kill.${rarely}`,
  }
}

/** Names the option that seems to be the threshold for snapshots. */
function thresholdAdvice(options: Plan['system']['options']): string {
  const option = Object.keys(options).find((name) => /snap|compact/i.test(name) && typeof options[name] === 'number')
  const vary = `\`vary: { options: { ${option ?? 'snapshotEvery'}: [10, 100] } }\``
  return option === undefined
    ? `If the store takes snapshots, add its threshold to \`options\`, pass it in \`start\`, and lower it, as in ${vary}.`
    : `Lower the threshold in the definition, as in ${vary}.`
}

/** Advice for a run that had the right kind of fault. */
function harderFault(name: GeneralCoveragePoint, fault: string, run: RecordedRun): string {
  if (name === 'crash-point') return 'No node passed its crash point during the fault. Use a longer `--fault-length`.'
  if (name === 'unsynced-power-cut') {
    const isUnsure = run.events.some((event) => event.type === 'node-dead' && event.spared !== undefined)
    // No setting changes which system calls a program uses.
    if (isUnsure)
      return 'The power cuts spared files of which faultline could not tell what was synced. The notes of the runs name them.'
    const { rate = 0 } = run.plan.workload.options
    const more = Number(rate) > 0 && Number(rate) < 200 ? '`--with rate=200`' : 'more runs'
    return `The power cuts found no unsynced data, which is normal if the system syncs each write. Use ${more}, so that a cut falls between a write and its sync.`
  }
  const mayHaveWrongLeads = run.kind.reportingFields?.includes('leads') && isDefinitionFile(run.plan.system.name)
  if (abilities[name] === 'failover' && mayHaveWrongLeads && leadershipsOf(run.events).length === 0)
    return 'A run saw no leader at all. Try the `leads` or `logEvents` of the definition with `check-system`.'
  const longer = `use \`${commandWith(fault, run)}\` with a longer \`--fault-length\`.`
  return name === 'lagging-restart'
    ? `No write was acknowledged while a node was down. If the other nodes can accept writes, ${longer}`
    : `If the system replaces a failed leader, ${longer}`
}

/** `nightly` takes no faults, so the advice names the command. */
function commandWith(fault: string, { mode }: RecordedRun): string {
  return `${mode === 'real' ? 'campaign' : 'simulate'} --faults ${fault}`
}

function withoutTarget(fault: string): string {
  return fault.split(':', 1)[0] ?? ''
}
