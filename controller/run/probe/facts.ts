/** What the probe observes on a healthy cluster, in the order of its steps. */

import { setTimeout as sleep } from 'node:timers/promises'
import { DefinitionError } from '../../../cluster/base/definition-error.ts'
import { UsageError } from '../../../cluster/base/usage.ts'
import { TrialError } from '../../../cluster/definitions/clients/trial.ts'
import { CrashAtStart, crashesIn } from '../../../cluster/interfaces/crashes.ts'
import { type LeaderClaim, type System, servingNodesOf } from '../../../cluster/interfaces/system.ts'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import { scratchRequests } from '../../../cluster/interfaces/workload-spec.ts'
import type { ConfirmedField } from '../../../cluster/messages/audit/assumptions/confirmed-fields.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { type Baseline, hasTimedOut, measureBaseline, probesOf } from '../../../nemesis/recovery/baseline.ts'
import type { Parts } from '../../planning/inputs/parts.ts'
import { nodeReasonsOf, type Objection } from '../judge/checks.ts'
import { harnessErrorOf } from '../judge/session-result.ts'
import { cutMs } from './experiments.ts'
import { type Failover, measureFailover, type NoFailover } from './failover.ts'
import { checkHealthy } from './healthy.ts'
import { callIsolated } from './isolated.ts'
import { type Sample, type SampledCluster, type TriedSample, trySamples } from './payload-samples.ts'
import { type Finding, firstMisread, judgeIsolated, judgeLeaders } from './verdicts.ts'

export interface Experiment {
  /** Gives the system, its options and the workload. */
  readonly plan: Plan
  /** A payload may break the cluster, so a cluster that gets these is asked nothing else. */
  readonly samples?: readonly Sample[]
  /** Takes some seconds, and each run measures its own. Default: false. */
  readonly measuresFailover?: boolean
  /** Lets a search use the same simulating process afterwards. */
  readonly coversFunctions?: boolean
}

interface Cluster extends Omit<SampledCluster, 'events' | 'plan'> {
  readonly parts: Parts
}

/** A step whose outcome makes the later ones pointless ends the probe, and their facts are then absent or empty. */
export interface ProbeFacts {
  /** The time until the nodes had completed each operation once. */
  readonly startMs?: number
  readonly startError?: StartError
  /** What the judge of runs says about the nodes before any fault, such as a crash. */
  readonly failures: readonly Objection[]
  readonly baseline?: Baseline
  /** Problems in the responses of the nodes to `leads`. */
  readonly leaders: readonly Finding[]
  /** Compares each response, as the definition reads it, with the actual effect on its key. */
  readonly responses: readonly Finding[]
  /** The pairs of nodes that exchanged data while all links were cut. Absent if none was cut. */
  readonly usedLinks?: readonly string[]
  readonly failover?: Failover | NoFailover | undefined
  readonly payloads: readonly TriedSample[]
  /** The fields of the messages between the nodes. Only a check on real processes reads them. */
  readonly fields?: readonly ConfirmedField[] | undefined
}

export interface StartError {
  /** With `mistake` and `refusal`, the nodes have started, and their operations fail. */
  readonly kind: 'crash' | 'start' | 'mistake' | 'refusal'
  /** The start of the message, and its guesses at a cause. */
  readonly seen: string
  readonly guesses?: string
}

export const noFacts: ProbeFacts = { failures: [], leaders: [], responses: [], payloads: [] }

const healMs = 10_000

/** Starts the nodes, and takes the steps. */
export async function examine(
  cluster: Cluster,
  { measuresFailover, plan, samples }: Experiment,
  onSample?: (ifBroken: () => TriedSample[]) => void,
): Promise<ProbeFacts> {
  const { clock, parts, signal, system } = cluster
  const { defaults, operations, written } = parts.system
  const events: SystemEvent[] = []
  system.subscribe((event) => events.push(event))
  const beganUs = clock.monotonicUs()
  const error = await new Promise<Error | undefined>((done) => system.start(done))
  if (error instanceof UsageError) throw error
  if (error) return { ...noFacts, startError: startErrorOf(error, system), failures: nodeFailures(cluster, events) }
  const startMs = (clock.monotonicUs() - beganUs) / 1000
  if (signal?.aborted) return noFacts
  if (samples) {
    const sampled = { ...cluster, plan, events, support: parts.system.payloads }
    return { ...noFacts, startMs, payloads: await trySamples(sampled, samples, onSample) }
  }

  const probes = probesOf(plan, parts.workload, operations)
  const baseline = await new Promise<Baseline>((done) => measureBaseline({ ...probes, system, clock, done }))
  const serves = baseline.unserved === undefined && !baseline.refusals.some(hasTimedOut)
  const leaders = judgeLeaders(await claimsIn(system), baseline.hasOneLeader)
  const subject = { workload: parts.workload, operations, written, timeoutMs: probes.timeoutMs }
  const responses = serves ? await checkHealthy(system, subject) : []
  const healthy = { ...noFacts, startMs, baseline, leaders, responses, failures: nodeFailures(cluster, events) }
  const isSound = serves && healthy.failures.length === 0 && !firstMisread(responses)
  // Only a run breaks a cluster that faultline has not started.
  if (!isSound || signal?.aborted || system.links.length === 0 || system.commands) return healthy

  const isolated = judgeIsolated(await callIsolated(system, subject, signal))
  const facts = {
    ...healthy,
    responses: [...responses, ...(isolated ? [isolated] : [])],
    usedLinks: await usedLinksIn(system, events),
  }
  const { change } = scratchRequests(parts.workload, operations, { key: 'faultline-check', number: 1 })
  if (!measuresFailover || isolated || change === undefined || servingNodesOf(system).length < 2) return facts
  // Most systems elect their first leader as slowly as later ones.
  const limitMs = Math.max(10_000, Math.min(4 * startMs, 60_000), 2 * (defaults?.faultLengthMs ?? 0))
  return { ...facts, failover: await measureFailover(system, { change, requestMs: probes.timeoutMs, limitMs }) }
}

function nodeFailures({ parts, system }: Cluster, events: readonly SystemEvent[]): Objection[] {
  const crashes = crashesIn(events, { mayExitIfRemoved: parts.system.isBlackBox })
  const harness = events.flatMap((each) => (each.type === 'harness' ? harnessErrorOf(each) : []))
  const writeError = system.writeError?.()
  return nodeReasonsOf({ events, crashes, harness, evidence: [], ...(writeError && { writeError }) })
}

/** Waits until all links have healed. */
async function usedLinksIn({ links }: System, events: readonly SystemEvent[]): Promise<string[]> {
  const healed = () => events.filter((event) => event.type === 'link-healed')
  for (let leftMs = healMs; leftMs > 0 && healed().length < links.length; leftMs -= 20) await sleep(20)
  const used = healed().filter(({ held, destroyed }) => held + destroyed > 0)
  return [...new Set(used.map(({ link }) => [link.from, link.to].sort().join(' and ')))]
}

function claimsIn({ access }: System): Promise<LeaderClaim[]> {
  const claims = access?.nodes.flatMap((node) => {
    const claim = access.claimOf?.(node)
    return claim ? Promise.race([claim, sleep(cutMs, { node: node.id, leads: false, text: 'no response' })]) : []
  })
  return Promise.all(claims ?? [])
}

function startErrorOf(error: Error, system: System): StartError {
  const writeError = system.writeError?.()
  if (writeError) return { kind: 'mistake', seen: writeError.message }
  if (error instanceof TrialError) return { kind: 'refusal', seen: error.seen, guesses: error.guesses }
  const kind = error instanceof CrashAtStart ? 'crash' : error instanceof DefinitionError ? 'mistake' : 'start'
  return { kind, seen: error.message }
}
