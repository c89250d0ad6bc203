/** The check on real processes. It prints the facts of the probe, and `check-system` then tries the faults. */

import { advice } from '../../../cluster/definitions/clients/advice.ts'
import type { System } from '../../../cluster/interfaces/system.ts'
import { MessageAudit } from '../../../cluster/messages/audit/audit.ts'
import { systems } from '../../../cluster/systems/index.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { baselineNotes, hasTimedOut } from '../../../nemesis/recovery/baseline.ts'
import { plural } from '../../../results/format/figures.ts'
import { fieldsText } from '../../../results/text/campaign/coverage-table.ts'
import { misspellingNotes } from '../../../workloads/index.ts'
import { refuseUnknownLevels } from '../../planning/inputs/expected-isolation.ts'
import type { PlanOptions } from '../../planning/inputs/options.ts'
import { asUsage, partsOf, runtimeOf } from '../../planning/inputs/parts.ts'
import { loopCommand, repeatCommand } from '../../planning/inputs/repeat.ts'
import { subjectOf } from '../../planning/inputs/subject.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { fieldsToAdd } from '../../planning/planner/ranges/candidates.ts'
import { expectsFailover } from '../../run/judge/warnings.ts'
import { cutMs } from '../../run/probe/experiments.ts'
import type { ProbeFacts } from '../../run/probe/facts.ts'
import { firstMisread } from '../../run/probe/verdicts.ts'
import { probe } from '../../run/probe.ts'
import { realProber, type Watcher } from '../../run/probe-cluster.ts'
import { inProjectTurn } from '../../run/project-turn.ts'
import { requireConsent } from '../../terminal/consent.ts'
import type { Checklist } from './checklist.ts'
import { adviseExclusions, isRuledOut, tryFaults } from './faults.ts'
import { grpcAdvice } from './grpc.ts'
import { loggedErrors } from './logs.ts'
import { judgeMessages } from './messages.ts'
import { fittingPace, recommend } from './pace.ts'
import { tryPayloads } from './payloads.ts'
import { trySimulation } from './simulation.ts'

interface CheckOptions {
  readonly yes: boolean
  /** The directory of the runs, beside which the nodes keep their files. Default: that of the command line. */
  readonly root?: string
  /** Goes on to the faults, the messages, the simulation and the payloads. */
  readonly isWhole: boolean
}

/** The facts, and the cluster that has given them. */
interface Probed {
  readonly facts: ProbeFacts
  readonly plan: Plan
  readonly system: System
}

/** Keeps the logs of the nodes unless the check has passed. */
export async function checkReal(
  checklist: Checklist,
  { seed, ...given }: PlanOptions,
  { isWhole, root, yes }: CheckOptions,
): Promise<ProbeFacts> {
  const plan = planOf({ seed, ...given, faults: [] })
  const { name } = plan.system
  const { system: kind } = partsOf(plan)
  refuseUnknownLevels(kind, plan.system)
  const runtime = runtimeOf(name, kind, 'real')
  const version = await inProjectTurn(plan, {}, async () => asUsage(name, () => runtime.prepare?.(plan.system)))
  checklist.pass(`the definition is complete${version === undefined ? '' : `; ${version}`}`)
  adviseExclusions(checklist, plan, given)
  if (runtime.network) checklist.pass(runtime.network([]))
  await requireConsent(name, runtime.consent?.(plan.system.options), { isGiven: yes, mayAsk: true })
  const audit = new MessageAudit(kind.audit || {})
  const watcher: Watcher = {
    audit,
    // The traffic of a user's store may suggest `protocol: raft`.
    recordsMessages: !Object.hasOwn(systems, name),
    onRefusal: (text) => checklist.note(text),
    async onFacts(facts, system, logDirectory) {
      await (facts.startError ? tellFailedStart : tellServing)(checklist, { facts, plan, system })
      if (checklist.exitCode !== 0) console.log(`The node logs are in ${logDirectory}`)
      return checklist.exitCode !== 0
    },
  }
  // A majority of two nodes needs both of them.
  const mayFailOver = !kind.lacks?.includes('failover') && (plan.system.nodes > 2 || kind.protocol !== 'raft')
  const measuresFailover = isWhole && mayFailOver && !isRuledOut(kind, 'pause')
  const facts = await probe({ plan, measuresFailover }, { prober: realProber, root, watcher })
  if (firstMisread(facts.responses)) {
    const run = repeatCommand({ ...given, faults: facts.usedLinks ? ['partition'] : [] })
    checklist.conclusion = `Fix the definition. If it is right, a run shows the bug: ${run}`
  }
  if (checklist.exitCode !== 0 || !isWhole) return facts

  for (const { text, works } of plan.system.nodes > 1 ? judgeMessages(audit, kind) : []) {
    if (works) checklist.pass(text)
    else checklist.advise(text)
  }
  for (const field of facts.fields ?? [])
    if (field.status === 'unconfirmed' && kind.protocol)
      checklist.note(`${field.path} in ${field.kind} is unconfirmed: ${field.why}`)
  await tryFaults(checklist, plan, given, facts.startMs ?? 0)
  const fields = fieldsToAdd(subjectOf(given), plan.system.nodes)
  if (Object.keys(fields).length > 0) checklist.note(`runs leave out these faults: ${fieldsText(fields)}`)
  if (checklist.exitCode === 0 && kind.runtimes.sim?.isolation) await trySimulation(checklist, plan, given)
  if (checklist.exitCode === 0 && runtime.startsNodes) await tryPayloads(checklist, plan, 'real')
  const { failover } = facts
  if (failover && 'ms' in failover) recommend(checklist, fittingPace(failover, subjectOf(given).preset), kind)
  checklist.conclusion =
    checklist.exitCode === 0 ? `Run a test: ${loopCommand(given)}` : 'Fix what has failed, and check again.'
  return facts
}

async function tellFailedStart(checklist: Checklist, { facts, plan, system }: Probed): Promise<void> {
  const { guesses = '', kind, seen } = facts.startError ?? {}
  if (kind === 'crash' && facts.failures.length > 0) return checklist.addFacts(facts)
  // The message about a node that did not start has the end of its log.
  if (kind === 'crash' || kind === 'start') checklist.fail(`the system did not start: ${seen}`)
  else checklist.fail(`${seen}${kind === 'refusal' ? loggedErrors(system) : ''}${guesses}`)
  const ofGrpc = await grpcAdvice(partsOf(plan).system, system.access?.nodes[0])
  if (ofGrpc) checklist.advise(ofGrpc)
}

function tellServing(checklist: Checklist, probed: Probed): void {
  const { facts, plan, system } = probed
  const { failover, startMs = 0, usedLinks } = facts
  const { system: kind, workload } = partsOf(plan)
  const started = `${plural(plan.system.nodes, 'node')} started`
  const tried = Object.keys(workload.operations)
    .filter((name) => kind.operations.includes(name))
    .join(', ')
  if (workload.trial) checklist.pass(`${started}, and ${tried} worked, after ${seconds(startMs)}`)
  else checklist.pass(`${started} after ${seconds(startMs)}; ${tried} will be tried by the first run`)
  for (const note of misspellingNotes(workload, kind.operations)) checklist.advise(note)
  if (facts.failures.length === 0) tellBaseline(checklist, probed)
  checklist.addFacts(facts)
  if (checklist.exitCode !== 0) return
  if (usedLinks?.length) checklist.pass(`connections can be cut: ${usedLinks.join(', ')}`)
  else if (usedLinks)
    checklist.advise(
      `no data passed between nodes in ${cutMs / 1000} s. Unless they communicate less often, they bypass faultline's proxies, and partitions have no effect. ` +
        'Give each node the `shown` addresses of the others, not their `listen` addresses',
    )
  if (failover === undefined) return
  if ('ms' in failover) return checklist.pass(`a failover took up to ${seconds(failover.ms)}`)
  if (!expectsFailover(kind)) return
  const errors = Object.entries(failover.errors).map(([node, error]) => `\n  ${node}: ${error}`)
  const longer = advice.defaults(kind, { faultLengthMs: 2000 * Math.ceil(failover.forMs / 1000) })
  checklist.advise(
    `no failover: while ${failover.paused} was paused for ${seconds(failover.forMs)}, no other node accepted a change:${errors.join('')}${loggedErrors(system)}\n  With a fixed primary, add \`promises: { progress: false }\`. Otherwise a failover may take longer. ${longer}`,
  )
}

/** Says what a run cannot check on this system. The check fails if requests fail even without faults. */
function tellBaseline(checklist: Checklist, { facts: { baseline, leaders }, system }: Probed): void {
  if (baseline === undefined) return
  const { hasProbeTimedOut, refusals, unserved } = baseline
  const silent = refusals.filter(hasTimedOut).map(({ node }) => node)
  const slow = '\n  If requests take longer than a second, raise --op-timeout'
  if (unserved !== undefined)
    checklist.fail(`without any fault, ${unserved}${loggedErrors(system)}${hasProbeTimedOut ? slow : ''}`)
  else if (silent.length > 0)
    checklist.fail(
      `${silent.join(', ')} did not respond to reads. A run would be stuck${loggedErrors(system)}${slow}. Exclude an arbiter with \`servesClients\``,
    )
  // The line about the leaders says more.
  else if (leaders.length === 0 || baseline.hasOneLeader)
    for (const note of baselineNotes(baseline)) checklist.advise(note)
}

function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`
}
