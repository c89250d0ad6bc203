/** The steps of `check-system` on real processes, in their order. */

import { setTimeout as sleep } from 'node:timers/promises'
import type { Clock } from '../../../cluster/base/clock.ts'
import { DefinitionError } from '../../../cluster/base/definition-error.ts'
import { isObject } from '../../../cluster/base/schema.ts'
import { UsageError } from '../../../cluster/base/usage.ts'
import { TrialError, TrialTimeout } from '../../../cluster/definitions/clients/trial.ts'
import { CrashAtStart } from '../../../cluster/interfaces/crashes.ts'
import type { Fault } from '../../../cluster/interfaces/fault.ts'
import type { RealRuntime } from '../../../cluster/interfaces/runtime.ts'
import { type System, servingNodesOf } from '../../../cluster/interfaces/system.ts'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import type { SystemKind } from '../../../cluster/interfaces/system-kind.ts'
import { scratchRequests } from '../../../cluster/interfaces/workload-spec.ts'
import type { MessageAudit } from '../../../cluster/messages/audit/audit.ts'
import { failoverBoundMs } from '../../../nemesis/liveness/bound.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { type Baseline, hasTimedOut, measureBaseline, probesOf } from '../../../nemesis/recovery/baseline.ts'
import { changes, restartFaults, whyNotInjected } from '../../../nemesis/registry.ts'
import { plural } from '../../../results/format/figures.ts'
import { fieldsText } from '../../../results/text/campaign/coverage-table.ts'
import type { Workload } from '../../../workloads/definition/workload.ts'
import { misspellingNotes } from '../../../workloads/index.ts'
import type { PlanOptions } from '../../planning/inputs/options.ts'
import { partsOf } from '../../planning/inputs/parts.ts'
import { loopCommand, repeatCommand } from '../../planning/inputs/repeat.ts'
import { subjectOf, supportOf } from '../../planning/inputs/subject.ts'
import { fieldsToAdd } from '../../planning/planner/ranges/candidates.ts'
import { checkHealthy, checkRoles, type Subject } from '../../run/responses/healthy.ts'
import { judgeIsolated } from '../../run/responses/verdicts.ts'
import { askEach, tellBaseline } from './baseline.ts'
import type { Checklist } from './checklist.ts'
import { type Failover, failoverLimitMs, fittingPace, measureFailover, recommend, restartMsIn } from './failover.ts'
import { tryCommands } from './fault-commands.ts'
import { cutLinks, isRuledOut, restart, tryFaults } from './faults.ts'
import { grpcAdvice } from './grpc.ts'
import { awaitVoters, tryMembers } from './members.ts'
import { judgeMessages, missingTermNote } from './messages.ts'
import { type NodeJudge, repeatedErrors } from './nodes.ts'
import { tryPayloads } from './payloads.ts'
import { adviseSimulation, trySimulation } from './simulation.ts'
import { seconds, Testbed } from './testbed.ts'

/** A system that was created, but not started yet. */
export interface Check {
  readonly checklist: Checklist
  /** The options of the command, which the commands that it proposes repeat. */
  readonly given: Omit<PlanOptions, 'seed'>
  readonly plan: Plan
  readonly kind: SystemKind
  readonly workload: Workload
  readonly runtime: RealRuntime
  readonly system: System
  readonly clock: Clock
  readonly events: readonly SystemEvent[]
  readonly audit: MessageAudit
  readonly judge: NodeJudge
  /** The directory of the runs, beside which the nodes keep their files. Default: that of the command line. */
  readonly root?: string | undefined
  /** `responses` ends before the first death of a node. `real processes` leaves out only the simulation. */
  readonly scope: 'all' | 'real processes' | 'responses'
}

const minRestartMs = 30_000
/** A node may crash soon after the last fault has ended. */
const lastWatchMs = 1_000

export async function runSteps(check: Check): Promise<void> {
  const { checklist, clock, events, given, kind, plan, system } = check
  const startMs = await start(check)
  if (startMs === undefined || !(await worksWithoutFaults(check))) return
  const testbed = await testbedOf(check, startMs)
  if (failsBeforeFaults(check)) return
  let failover: Failover | undefined
  if (system.commands === undefined) {
    if (!(await worksIsolated(check, testbed)) || check.scope === 'responses') return
    failover = await tryFailoverAndKill(check, testbed)
  } else {
    await tryCommands(testbed, system.commands, clock)
    if (checklist.exitCode !== 0)
      return checklist.conclude('A run would prove nothing about these faults. Fix or remove their commands.')
  }
  const restartMs = restartMsIn(events)
  const faults = otherFaults(check)
  await tryFaults(testbed, faults, clock)
  if (hasMembership(check) && !testbed.isBroken) {
    await testbed.awaitLeader()
    await tryMembers(checklist, system, testbed.limits.restartMs + 2 * (failover?.ms ?? 0))
  }
  if (!testbed.isBroken) await sleep(lastWatchMs)
  testbed.reportNodes(hasMembership(check) ? undefined : faults.at(-1)?.name)
  for (const { text, works } of system.nodes.length > 1 ? judgeMessages(check.audit, kind, events) : []) {
    if (works) checklist.pass(text)
    else checklist.advise(text)
  }
  const fields = fieldsToAdd(subjectOf(given), plan.system.nodes)
  if (Object.keys(fields).length > 0) checklist.note(`runs leave out these faults: ${fieldsText(fields)}`)
  const isOver = testbed.isBroken && checklist.exitCode !== 0
  if (kind.runtimes.sim?.isolation && !isOver && check.scope === 'all') await trySimulation(checklist, plan, given)
  testbed.reportNodes()
  for (const note of check.judge.notes()) checklist.note(note)
  if (checklist.exitCode === 0 && check.runtime.startsNodes) {
    await new Promise<void>((done) => system.stop(done))
    await tryPayloads(checklist, plan, 'real', check.root)
  }
  const pace = recommend(checklist, fittingPace(failover, restartMs, subjectOf(given).preset), kind)
  if (checklist.exitCode === 0) checklist.conclude(`Run a test: ${loopCommand({ ...given, ...pace })}`)
  else checklist.conclude('Fix what has failed, and check again.')
}

/** Starts the nodes, which includes the trial of the operations. Returns how long that took, if it has succeeded. */
async function start(check: Check): Promise<number | undefined> {
  const { checklist, kind, plan, system, workload } = check
  const startMs = performance.now()
  const error = await new Promise<Error | undefined>((resolve) => system.start(resolve))
  if (error instanceof UsageError) throw error
  if (error instanceof CrashAtStart && failsBeforeFaults(check)) return undefined
  if (error) {
    const hasStarted = error instanceof TrialError || error instanceof DefinitionError
    checklist.fail(`${hasStarted ? '' : 'the system did not start: '}${error.message}${repeatedErrors(system)}`)
    if (error instanceof TrialTimeout) adviseSimulation(checklist, plan, check.given)
    const advice = await grpcAdvice(plan.system.name, system.access?.nodes[0])
    if (advice) checklist.advise(advice)
    return undefined
  }
  checklist.hasServed = true
  const tookMs = performance.now() - startMs
  const took = `${(tookMs / 1000).toFixed(1)} s`
  const started = `${plural(plan.system.nodes, 'node')} started`
  const tried = Object.keys(workload.operations)
    .filter((name) => kind.operations.includes(name))
    .join(', ')
  if (workload.trial) checklist.pass(`${started}, and ${tried} worked, after ${took}`)
  else checklist.pass(`${started} after ${took}; ${tried} will be tried by the first run`)
  for (const note of misspellingNotes(workload, kind.operations)) checklist.advise(note)
  if (!kind.retries && scratchOf({ kind, workload }).change)
    checklist.pass('the client does not retry a request whose response was lost')
  return tookMs
}

/** Measures the baseline, and tests what the responses of the healthy cluster mean. */
async function worksWithoutFaults(check: Check): Promise<boolean> {
  const { checklist, clock, kind, plan, runtime, system, workload } = check
  const probes = { system, clock, ...probesOf(plan, workload, kind.operations) }
  const baseline = await new Promise<Baseline>((done) => measureBaseline({ ...probes, done }))
  if (failsBeforeFaults(check)) return false
  tellBaseline(checklist, baseline, repeatedErrors(system))
  if (baseline.hasProbeTimedOut || baseline.refusals.some(hasTimedOut)) adviseSimulation(checklist, plan, check.given)
  if (checklist.exitCode !== 0) return false
  if (!baseline.hasOneLeader) checklist.addFindings(await checkRoles(system))
  const findings = await checkHealthy(system, subjectOfResponses(check))
  if (failsBeforeFaults(check)) return false
  checklist.addFindings(findings)
  if (checklist.exitCode !== 0) {
    tellMisread(check, [])
    return false
  }
  const termNote = missingTermNote(check.events, kind)
  if (termNote) checklist.advise(termNote)
  const { change, read } = scratchOf(check)
  const requests = [read, change].filter((each) => each !== undefined)
  if (!runtime.startsNodes && requests.length > 0) await askEach(checklist, system, requests, probes.timeoutMs)
  return true
}

/** Reports the crashes of the healthy cluster. They come first, as they explain why a step has failed. */
function failsBeforeFaults({ checklist, judge }: Check): boolean {
  for (const failure of judge.take()) checklist.failAsRun({ ...failure, cause: `without any fault, ${failure.cause}` })
  return judge.hasFailed
}

/** Tries the change before any fault, because only then can a later refusal of it be blamed on a fault. */
async function testbedOf(check: Check, startMs: number): Promise<Testbed> {
  const { checklist, given, kind, plan, system } = check
  const { preset } = subjectOf(given)
  const limits = {
    requestMs: subjectOfResponses(check).timeoutMs,
    restartMs: Math.max(minRestartMs, 2 * plan.recoveryMs, 2 * startMs),
    adviceMs: failoverLimitMs(startMs, preset),
    failureMs: Math.max(failoverBoundMs(plan.recoveryMs), failoverLimitMs(startMs, preset)),
  }
  const hasPrepare = 'definition' in kind && isObject(kind.definition) && Boolean(kind.definition.prepare)
  const options = { ...check, hasPrepare, limits, change: scratchOf(check).change }
  const testbed = new Testbed(options)
  const serve = () => testbed.awaitService(servingNodesOf(system), limits.adviceMs)
  // A store may accept the same change only once.
  const outage = (await serve()) ?? (await serve())
  if (outage === undefined || testbed.isBroken) return testbed
  const what = `no node accepted a repeated ${options.change?.f} for ${seconds(limits.adviceMs)}`
  checklist.advise(`the failover and the recovery are not checked, because ${what}:${outage.errors}`)
  return new Testbed({ ...options, change: undefined })
}

/** Cuts the links, and tests what the responses of isolated nodes mean. */
async function worksIsolated(check: Check, testbed: Testbed): Promise<boolean> {
  const refusal = judgeIsolated(await cutLinks(testbed, subjectOfResponses(check)))
  if (refusal !== undefined) {
    testbed.reportNodes('partition')
    check.checklist.fail(refusal.text)
    tellMisread(check, ['partition'])
    return false
  }
  await testbed.recovers('partition')
  return true
}

/** The failover comes first. A restarted node that has not rejoined would make a correct store look as if it had none. */
async function tryFailoverAndKill(check: Check, testbed: Testbed): Promise<Failover | undefined> {
  const { checklist, kind, runtime, system } = check
  const ruledOut = ['kill', 'pause', ...Object.keys(restartFaults)].filter((fault) => isRuledOut(kind, fault))
  if (ruledOut.length > 0) checklist.note(`not tried, as the definition rules them out: ${ruledOut.join(', ')}`)
  let failover: Failover | undefined
  if (runtime.startsNodes && system.nodes.length > 1 && !testbed.isBroken) {
    if (hasMembership(check)) await awaitVoters(system, testbed.limits.restartMs)
    failover = await measureFailover(testbed)
  }
  if (!ruledOut.includes('kill') && !testbed.isBroken) await restart(testbed)
  return failover
}

/** The faults of the definition, and the transfers and orderly restarts that it allows. */
function otherFaults({ given, kind, plan }: Check): Fault[] {
  const whyNot = supportOf(subjectOf(given), plan.system)
  const known = partsOf(plan).faults
  const builtIn = [changes['move-leader'], ...Object.values(restartFaults)].filter(
    (fault) => known[fault.name] === fault && !isRuledOut(kind, fault.name) && whyNot(fault.name) === undefined,
  )
  return [...(kind.faults ?? []), ...builtIn]
}

function hasMembership({ plan, runtime }: Check): boolean {
  return whyNotInjected('membership', runtime, plan.system) === undefined
}

function tellMisread({ checklist, given }: Check, faults: readonly string[]): void {
  checklist.conclude(`Fix the definition. If it is right, a run shows the bug: ${repeatCommand({ ...given, faults })}`)
}

function subjectOfResponses({ kind: { operations, written }, plan, workload }: Check): Subject {
  return { workload, operations, written, timeoutMs: probesOf(plan, workload, operations).timeoutMs }
}

function scratchOf({ kind, workload }: Pick<Check, 'kind' | 'workload'>) {
  return scratchRequests(workload, kind.operations, { key: 'faultline-check', number: 1 })
}
