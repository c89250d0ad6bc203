/**
 * Finds the payloads that a store takes, so that no run accuses it for the limits of its API. One accepted value can block
 * replication for good, so the probe starts its own clusters, without faults. Nothing that happens there is a finding.
 */
import { UsageError } from '../../cluster/base/usage.ts'
import { type AcceptedPayloads, type PayloadKind, payloadNouns } from '../../cluster/interfaces/payloads.ts'
import { type Mode, SimulationRefused } from '../../cluster/interfaces/runtime.ts'
import { type Plan, payloadsOf } from '../../nemesis/plan/plan.ts'
import { askedKinds } from '../../workloads/payloads/payload.ts'
import { shareOfAccepted } from '../../workloads/payloads/wrapper.ts'
import { type Parts, partsOf } from '../planning/inputs/parts.ts'
import { onUncaught } from '../terminal/uncaught.ts'
import { codeFingerprintOf } from './code-fingerprint.ts'
import { inProjectTurn, WaitInterrupted } from './project-turn.ts'
import { onProcesses } from './responses/own-cluster.ts'
import { endsProbe, type Sample, type TriedSample, trySamples } from './responses/payload-samples.ts'

export interface Prober {
  readonly mode: Mode
  /** Tries the samples on one new cluster. */
  trySamples(plan: Plan, samples: readonly Sample[], options: ProbeOptions): Promise<readonly TriedSample[]>
}

export const realProber: Prober = {
  mode: 'real',
  trySamples: (plan, samples, options) => onProcesses(plan, (cluster) => trySamples(cluster, samples), options),
}

export interface ProbeOptions {
  readonly prober: Prober
  /** Default: those that the plan names. */
  readonly parts?: Parts | undefined
  readonly signal?: AbortSignal | undefined
}

/** The last one fits into the 100 kB that many servers accept. */
const largeBytes = [200, 400, 800, 1500, 3000, 6000, 12_000, 24_000, 48_000, 90_000]
const smallBytes = 60
const shortestTimeoutMs = 2000

/** The results for each version of the code and its settings. */
const probed = new Map<string, AcceptedPayloads>()

/** Adds `acceptedPayloads` to a plan that asks for payloads, unless it has them. */
export async function withProbedPayloads(plan: Plan, options: ProbeOptions): Promise<Plan> {
  if (plan.acceptedPayloads || askedKinds(plan.workload).length === 0) return plan
  return { ...plan, acceptedPayloads: await probe(plan, options) }
}

/** Names the payloads of a stored plan that today's code does not take. Their writes fail, which fits every history. */
export async function newlyRefused(plan: Plan, options: ProbeOptions): Promise<string | undefined> {
  const used = payloadsOf(plan)
  if (used === undefined) return undefined
  const { bytes, kinds } = await probe(plan, options)
  const lost = used.kinds.find((kind) =>
    kind === 'large' ? bytes < used.bytes * shareOfAccepted : !kinds.includes(kind),
  )
  return lost && payloadNouns[lost]
}

export async function probe(plan: Plan, options: ProbeOptions): Promise<AcceptedPayloads> {
  const { parts = partsOf(plan), signal } = options
  const { mode } = options.prober
  const { payloads: { unescapedIn } = {}, runtimes, source } = parts.system
  const all = askedKinds(plan.workload).flatMap((kind) =>
    (kind === 'large' ? largeBytes : [smallBytes]).map((bytes) => ({ kind, bytes })),
  )
  const samples = all.filter(({ kind }) => unescapedIn === undefined || kind === 'letters' || kind === 'large')
  const refusal = `operations.${unescapedIn} does not escape its value`
  const unsent = all.flatMap((sample) => (samples.includes(sample) ? [] : { ...sample, refusal }))
  const hasOwnCluster = mode === 'real' ? runtimes.real?.startsNodes : runtimes.sim?.isolation
  // The built-in stores take every payload. For a cluster that already runs, the user has said so.
  if (source === 'faultline' || !hasOwnCluster) return acceptedOf([...samples, ...unsent])

  // The result must not depend on which run of a campaign has asked first.
  const calm = { ...plan, seed: 'payloads', opTimeoutMs: Math.max(shortestTimeoutMs, plan.opTimeoutMs) }
  // A client that was written for numbers may throw anywhere.
  const stopIgnoring = onUncaught(() => undefined)
  try {
    return await inProjectTurn(plan, { kind: parts.system, signal }, async () => {
      const code = codeFingerprintOf(plan.system, mode, parts.system)
      const key = JSON.stringify([mode, code, plan.system, calm.opTimeoutMs, plan.workload.options.cas === 0, all])
      const accepted =
        probed.get(key) ?? acceptedOf([...(await tryAll(calm, samples, { ...options, parts })), ...unsent])
      if (!signal?.aborted && plan.inline === undefined) probed.set(key, accepted)
      return accepted
    })
  } catch (error) {
    // The run itself reports these.
    if (![WaitInterrupted, SimulationRefused, UsageError].some((kind) => error instanceof kind)) throw error
    return acceptedOf(untried(samples))
  } finally {
    stopIgnoring()
  }
}

/** Starts a new cluster after each sample that has broken one. */
async function tryAll(plan: Plan, samples: readonly Sample[], options: ProbeOptions): Promise<TriedSample[]> {
  const tried = await options.prober.trySamples(plan, samples, options)
  if (tried.length === 0) return untried(samples)
  const left = tried.some(endsProbe) ? [] : samples.slice(tried.length)
  return [...tried, ...(left.length > 0 ? await tryAll(plan, left, options) : [])]
}

function untried(samples: readonly Sample[]): TriedSample[] {
  return samples.map((sample) => ({ ...sample, refusal: 'the probe could not be completed' }))
}

function acceptedOf(tried: readonly TriedSample[]): AcceptedPayloads {
  const taken = tried.filter(({ refusal }) => refusal === undefined)
  // Without letters, there is no need to name the other kinds.
  const refused = taken.length === 0 ? tried.slice(0, 1) : tried.filter((sample) => !taken.includes(sample))
  return {
    kinds: [...new Set<PayloadKind>(taken.map(({ kind }) => kind))],
    bytes: Math.max(0, ...taken.map(({ bytes }) => bytes)),
    refused: Object.fromEntries(refused.map(({ kind, refusal }) => [kind, refusal])),
  }
}
