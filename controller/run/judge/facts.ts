/** Analyses a run once, for all its checks and for its outcome. */

import type { CheckOptions } from 'porcupine-ts'
import type { Matched } from 'porcupine-ts/formats'
import type { AuditResult } from '../../../cluster/interfaces/system.ts'
import type { SystemKind } from '../../../cluster/interfaces/system-kind.ts'
import { systems } from '../../../cluster/systems/index.ts'
import { faultsOf, type Plan } from '../../../nemesis/plan/plan.ts'
import type { Inside, RunRecords } from '../../../results/analysis/records/records.ts'
import { matchedOperations } from '../../../results/store/operations.ts'
import type { DataRace } from '../../../results/store/outcome.ts'
import { type Guarantee, guaranteeOf } from '../../../workloads/definition/guarantee.ts'
import type { Workload } from '../../../workloads/definition/workload.ts'
import { availabilityOf } from './availability.ts'
import { decide } from './decide.ts'
import { measure } from './durations.ts'
import { withClearestExamples } from './examples.ts'
import type { Verdict } from './key-value.ts'
import type { Promising } from './liveness/exemptions.ts'
import { livenessOf } from './liveness/liveness.ts'
import { type Misread, misreadIn } from './misread/misread.ts'
import { samplesOf } from './misread/samples.ts'
import { withDamagedValues } from './payloads.ts'
import { withRepetitions } from './repetitions.ts'
import { type RuleResult, withRules } from './rules/rules.ts'
import { mainEndUs, type SessionResult } from './session-result.ts'

export interface Conditions {
  /** What the system promises. Without it, the time while faults lasted is not judged. */
  readonly kind?: Promising & Pick<SystemKind, 'written'>
  /** The longest delay of the tester's event loop. Absent in a simulation. */
  readonly lagMs?: number
  /** The audit of the nodes' traces. Absent if the system has none. */
  readonly audited?: AuditResult
  /** What the events and messages show of the rules of Raft and of member lists. Default: no violation. */
  readonly rules?: RuleResult
  /** What Go's race detector has reported. Default: nothing. */
  readonly races?: readonly DataRace[]
  /** The messages, logs and stacks of the nodes, as far as the run has recorded them. */
  readonly inside?: Inside
  /** Where the files of the nodes are that `--fail-fast` has frozen. */
  readonly kept?: string
  /** Default: those of `decide`. */
  readonly limits?: CheckOptions
}

export interface Facts {
  readonly plan: Plan
  readonly workload: Workload
  readonly result: SessionResult
  readonly conditions: Conditions
  readonly guarantee: Guarantee
  readonly recorded: readonly Matched[]
  /** The operations that are not read-only. */
  readonly changes: readonly Matched[]
  /** The audit of traces, with the broken rules of events and messages. */
  readonly audited: AuditResult
  /** The records from outside the nodes. */
  readonly outside: RunRecords
  /** Without the anomalies that depend on misread responses. */
  readonly decided: Verdict
  readonly misread: Misread | undefined
  readonly measured: ReturnType<typeof measure>
  readonly available: ReturnType<typeof availabilityOf>
  readonly liveness: ReturnType<typeof livenessOf>
}

export function factsOf(plan: Plan, workload: Workload, result: SessionResult, conditions: Conditions): Facts {
  const { kind, lagMs, limits, rules = { broken: [], notes: [] } } = conditions
  const { history, isInterrupted, repetitions, responses } = result
  const audited = withRules(conditions.audited ?? {}, rules)
  const guarantee = guaranteeOf(workload, plan.workload.options, { faults: faultsOf(plan).map(({ fault }) => fault) })
  const recorded = matchedOperations(history)
  const changes = recorded.filter(({ invocation }) => !workload.operations[invocation.f]?.readOnly)
  const outside = { ...observedOf(plan, workload, { result, recorded, audited }), isSeenLate: lagMs !== undefined }
  const checked = decide(guarantee, { events: history, recorded, isInterrupted, responses }, limits)
  const isUsersDefinition = kind?.written !== undefined && !Object.hasOwn(systems, plan.system.name)
  const misread =
    checked.verdict === 'illegal' && responses && isUsersDefinition
      ? misreadIn(samplesOf(recorded, responses, workload), history, (events) =>
          decide(guarantee, { events, recorded: matchedOperations(events), isInterrupted }, limits),
        )
      : undefined
  const verdict = misread ? { ...misread.verdict, counts: checked.counts } : checked
  const explained = withRepetitions(withClearestExamples(verdict, outside), repetitions)
  return {
    plan,
    workload,
    result,
    conditions,
    guarantee,
    recorded,
    changes,
    audited,
    outside,
    decided: withDamagedValues(explained, recorded, result.payloads),
    misread,
    measured: measure(workload, recorded),
    available: availabilityOf(plan, result, recorded),
    liveness:
      kind && !isInterrupted
        ? livenessOf({ ...result, plan, changes, lagMs, endUs: mainEndUs(plan, result) }, kind)
        : { failures: [], undecided: [], warnings: [] },
  }
}

function observedOf(
  plan: Plan,
  workload: Workload,
  { result, recorded, audited }: { result: SessionResult; recorded: readonly Matched[]; audited: AuditResult },
): RunRecords {
  return {
    operations: recorded,
    events: result.events,
    faults: result.evidence,
    statuses: result.nodes,
    recovery: result.recovery,
    hasNeverServed: result.startError !== undefined,
    livenessResults: result.livenessResults,
    reads: Object.keys(workload.operations).filter((f) => workload.operations[f]?.readOnly),
    isolation: 'isolation' in plan.workload.options ? plan.system.options.isolation?.toString() : undefined,
    hasCutSegments: Boolean(plan.world?.splitsSegments || plan.world?.mergesSegments),
    payloads: result.payloads,
    invariant: audited.invariant,
  }
}
