/** The part of `check-system` that tries each fault of the definition once. An ordinary run does that, and its judge decides. */

import { obstacleToProcesses } from '../../../cluster/base/platform.ts'
import type { SystemKind } from '../../../cluster/interfaces/system-kind.ts'
import { type FaultEvidence, nodeNames, type Plan, type PlannedFault } from '../../../nemesis/plan/plan.ts'
import { changes, nameIn, restartFaults } from '../../../nemesis/registry.ts'
import { summaryText } from '../../../results/headline/words.ts'
import type { PlanOptions } from '../../planning/inputs/options.ts'
import { partsOf } from '../../planning/inputs/parts.ts'
import { subjectOf, supportOf } from '../../planning/inputs/subject.ts'
import { faultCandidates, isExcluded } from '../../planning/planner/ranges/candidates.ts'
import { lostStateAdvice } from '../../run/lost-state.ts'
import { createNodeDirectory } from '../../run/probe/node-directory.ts'
import { runReal } from '../../run/run.ts'
import type { Checklist } from './checklist.ts'

type Given = Omit<PlanOptions, 'seed'>

/** The faults that every store gets, unless `defaults.faults` leaves them out. */
const basicFaults = ['partition', 'pause', 'kill']
/** A transfer of leadership is proven only by the next election, and a change of members takes several steps. */
const changeMs = 5_000

/** Whether `vary` rules a fault out, and `defaults.faults` does not name it either. */
export function isRuledOut({ defaults, vary = {} }: Pick<SystemKind, 'defaults' | 'vary'>, fault: string): boolean {
  if (defaults?.faults?.map(nameIn).includes(fault)) return false
  return isExcluded(vary, fault) || vary.faults?.map(nameIn).includes(fault) === false
}

/** Says which faults of a campaign end a process, if the definition does not claim to survive that. */
export function adviseExclusions(checklist: Checklist, plan: Plan, given: Given): void {
  const isSimulated = obstacleToProcesses() !== undefined
  const [parts, subject] = [partsOf(plan), subjectOf({ ...given, isSimulated })]
  const { usual } = faultCandidates(subject, parts.workload, { preset: subject.preset, vary: parts.system.vary ?? {} })
  for (const text of lostStateAdvice(parts, usual)) checklist.advise(text)
}

/** `plan` has no faults, and a node of its system needs `startMs` to serve. */
export async function tryFaults(checklist: Checklist, plan: Plan, given: Given, startMs: number): Promise<void> {
  const { faults: known, system: kind } = partsOf(plan)
  const subject = subjectOf(given)
  const whyNot = supportOf(subject, plan.system)
  const own = (kind.faults ?? []).map(({ name }) => name)
  const builtIn = [...basicFaults, ...Object.keys(restartFaults), 'move-leader', 'membership']
  const possible = builtIn.filter((name) => !own.includes(name) && whyNot(name) === undefined)
  // An orderly restart asks no more of a store than a kill.
  const listed = kind.defaults?.faults?.map(nameIn).flatMap((name) => (name === 'kill' ? [name, 'restart'] : name))
  const isLeftOut = (name: string): boolean =>
    isRuledOut(kind, name) || ([...basicFaults, 'restart'].includes(name) && listed?.includes(name) === false)
  const skipped = [...basicFaults.filter((name) => whyNot(name) !== undefined), ...possible.filter(isLeftOut)]
  if (skipped.length > 0) checklist.note(`not tried, as the definition lacks or excludes them: ${skipped.join(', ')}`)
  const names = [...possible.filter((name) => !isLeftOut(name)), ...own]
  if (names.length === 0) return

  const isRunning = !kind.runtimes.real?.startsNodes
  const targetsOf = (fault: string): PlannedFault['target'][] => {
    if (own.includes(fault) || fault === 'move-leader')
      return [{ pick: Object.keys(known[fault]?.picks ?? {})[0] ?? 'one', draw: 0 }]
    if (fault === 'membership') return [{ pick: 'replace', draw: 0 }]
    // A cut that spares the leader of a running cluster may have no effect that a client can see.
    const nodes = nodeNames(plan.system).slice(0, isRunning && fault === 'partition' ? undefined : 1)
    return nodes.map((node) => ({ pick: 'these', nodes: [node], draw: 0 }))
  }
  const calmMs = Math.ceil(Math.max(1000, subject.preset.calmMs ?? startMs))
  const faults: PlannedFault[] = []
  let atMs = 1000
  for (const fault of names) {
    const forMs = fault === 'membership' || fault === 'move-leader' ? changeMs + calmMs : 2000
    for (const target of targetsOf(fault)) {
      faults.push({ id: `f${faults.length + 1}`, fault, target, begin: { atMs }, forMs })
      atMs += forMs + calmMs
    }
  }
  checklist.note(`a run of ${Math.round(atMs / 1000)} s tries these faults: ${names.join(', ')}`)
  const { directory: root, remove } = createNodeDirectory()
  try {
    const { signal } = new AbortController()
    const { evidence, outcome } = await runReal(
      { ...plan, faults, durationMs: atMs, isAudited: false },
      { root, signal, mayTouch: true },
    )
    for (const [fault, attempts] of Map.groupBy(evidence, ({ planned }) => planned.fault)) {
      const telling = attempts.find(({ refuted }) => refuted) ?? attempts.find(({ effect }) => effect) ?? attempts[0]
      if (telling) tellEffect(checklist, telling, isRunning && basicFaults.includes(fault))
    }
    if (outcome.outcome === 'harness' && !evidence.some(({ mistake }) => mistake)) checklist.fail(outcome.cause)
    // A wrong result is a bug for `test` to report, and says nothing against the definition.
    const breakdowns = outcome.failures.filter(({ type }) => type === 'crash' || type === 'recovery')
    for (const failure of breakdowns) checklist.failStore(summaryText(failure))
    const [other] = breakdowns.length === 0 ? outcome.failures : []
    if (other) checklist.note(`a test will probably fail, as this run did: ${summaryText(other)}`)
  } finally {
    remove()
  }
}

/** The commands of a running cluster may succeed and do nothing, so their faults need a proof. */
function tellEffect(checklist: Checklist, evidence: FaultEvidence, needsProof: boolean): void {
  const { effect, mistake, planned, refuted, resolved, skipped, unconfirmed } = evidence
  const what = `the fault ${planned.fault} ${planned.fault in changes ? '' : 'on '}${resolved?.text ?? planned.target.pick}`
  if (mistake !== undefined) return checklist.fail(mistake)
  if (effect !== undefined) return checklist.pass(`${what} took effect: ${effect}`)
  const why = refuted ?? unconfirmed ?? skipped ?? 'there is no evidence of one'
  if (needsProof) checklist.fail(`${what} ${refuted === undefined ? 'is unconfirmed' : 'was refuted'}: ${why}`)
  else checklist.advise(`${what} had no effect: ${why}`)
}
