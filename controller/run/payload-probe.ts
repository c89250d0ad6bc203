/**
 * Finds the payloads that a store takes, so that no run accuses it for the limits of its API. One accepted value can block
 * replication for good, so the probe starts its own clusters, without faults. A refused value is a limit.
 * A value that breaks the cluster, or that is acknowledged and comes back changed, is *fatal*. The runs write it too, and so
 * give the failure a report and a reproducer.
 */
import {
  type AcceptedPayloads,
  type FatalSample,
  isWithin,
  type PayloadKind,
  type PayloadLimit,
  payloadNouns,
  smallSampleBytes,
} from '../../cluster/interfaces/payloads.ts'
import { type Plan, payloadsOf } from '../../nemesis/plan/plan.ts'
import { askedKinds } from '../../workloads/payloads/payload.ts'
import { shareOfAccepted } from '../../workloads/payloads/wrapper.ts'
import { partsOf } from '../planning/inputs/parts.ts'
import { onUncaught } from '../terminal/uncaught.ts'
import { endsProbe, isFatal, type Sample, type TriedSample } from './probe/payload-samples.ts'
import { type ProbeOptions, probe } from './probe.ts'

/** The last one fits into the 100 kB that many servers accept. */
const largeBytes = [200, 400, 800, 1500, 3000, 6000, 12_000, 24_000, 48_000, 90_000]
const shortestTimeoutMs = 2000
const longestWatchMs = 3000
const ruledOut = 'the definition rules them out'

/** Adds `acceptedPayloads` to a plan that asks for payloads. A stored plan keeps its own, within today's limit. */
export async function withProbedPayloads(plan: Plan, options: ProbeOptions): Promise<Plan> {
  if (askedKinds(plan.workload).length === 0) return plan
  const { limit } = (options.parts ?? partsOf(plan)).system.payloads ?? {}
  const accepted = plan.acceptedPayloads ?? acceptedOf(await probePayloads(plan, options))
  return { ...plan, acceptedPayloads: limit === undefined ? accepted : within(limit, accepted) }
}

/** Names the payloads of a stored plan that today's code does not take. Their writes fail, which fits every history. */
export async function newlyRefused(plan: Plan, options: ProbeOptions): Promise<string | undefined> {
  const used = payloadsOf(plan)
  if (used === undefined) return undefined
  const { limit } = (options.parts ?? partsOf(plan)).system.payloads ?? {}
  const { bytes, kinds } = acceptedOf(await probePayloads(plan, options))
  const lost = used.kinds.find((kind) => {
    // An error in place of a crash is a fix, but a limit in the definition is not.
    const fatal = used.fatal?.find((each) => each.kind === kind)
    if (fatal) return !isWithin(limit, fatal)
    return kind === 'large' ? bytes < used.bytes * shareOfAccepted : !kinds.includes(kind)
  })
  return lost && payloadNouns[lost]
}

export async function probePayloads(plan: Plan, options: ProbeOptions): Promise<readonly TriedSample[]> {
  const { parts = partsOf(plan) } = options
  const { mode } = options.prober
  const { payloads: { limit, unescapedIn } = {}, runtimes, source } = parts.system
  const all = askedKinds(plan.workload).flatMap((kind) =>
    (kind === 'large' ? largeBytes : [smallSampleBytes]).map((bytes) => ({ kind, bytes })),
  )
  const whyUnsent = (sample: Sample): string | undefined => {
    if (!isWithin(limit, sample)) return ruledOut
    const isSafe = unescapedIn === undefined || sample.kind === 'letters' || sample.kind === 'large'
    return isSafe ? undefined : `operations.${unescapedIn} does not escape its value`
  }
  const samples = all.filter((sample) => whyUnsent(sample) === undefined)
  const unsent = all.flatMap((sample) => (samples.includes(sample) ? [] : { ...sample, refusal: whyUnsent(sample) }))
  const hasOwnCluster = mode === 'real' ? runtimes.real?.startsNodes : runtimes.sim?.isolation
  // The built-in stores take every payload. For a cluster that already runs, the user has said so.
  if (source === 'faultline' || !hasOwnCluster || samples.length === 0) return [...samples, ...unsent]

  // The result must not depend on which run of a campaign has asked first.
  const calm = { ...plan, seed: 'payloads', opTimeoutMs: Math.max(shortestTimeoutMs, plan.opTimeoutMs) }
  // A client that was written for numbers may throw anywhere.
  const stopIgnoring = onUncaught(() => undefined)
  try {
    return [...(await tryAll(calm, samples, { ...options, parts })), ...unsent]
  } finally {
    stopIgnoring()
  }
}

export function acceptedOf(tried: readonly TriedSample[]): AcceptedPayloads {
  const written = tried.filter(({ refusal }) => refusal === undefined)
  const fatal = tried.filter(isFatal).map(fatalOf)
  // Without letters, there is no need to name the other kinds.
  const refused = written.length === 0 ? tried.slice(0, 1) : tried.filter((sample) => !written.includes(sample))
  return {
    kinds: [...new Set<PayloadKind>(written.map(({ kind }) => kind))],
    bytes: Math.max(0, ...written.map((sample) => (isFatal(sample) ? 0 : sample.bytes))),
    // The smallest size that has failed gives the reason.
    refused: Object.fromEntries(
      [...Map.groupBy(refused, ({ kind }) => kind)].map(([kind, [first]]) => [kind, first?.refusal]),
    ),
    ...(fatal.length > 0 && { fatal }),
  }
}

export function fatalOf({ breakdown, bytes, damage, kind }: TriedSample): FatalSample {
  const { crash, isUnconfirmed } = breakdown ?? {}
  return {
    kind,
    bytes,
    ...(crash && { crashed: crash.node }),
    ...(isUnconfirmed && { isUnconfirmed }),
    ...(damage && { damage }),
  }
}

/** Starts a new cluster after each sample that has broken one. */
async function tryAll(plan: Plan, samples: readonly Sample[], options: ProbeOptions): Promise<TriedSample[]> {
  const { payloads: first } = await probe({ plan, samples }, options)
  if (first.length === 0) return untried(samples)
  const tried = await withCulprit(plan, first, options)
  const left = tried.some(endsProbe) ? [] : samples.slice(tried.length)
  return [...tried, ...(left.length > 0 ? await tryAll(plan, left, options) : [])]
}

/**
 * A late breakdown seems to come from a later sample. So a new cluster gets the same samples, with a pause after each.
 * A third one gets only the sample that is left as the cause.
 */
async function withCulprit(
  plan: Plan,
  tried: readonly TriedSample[],
  options: ProbeOptions,
): Promise<readonly TriedSample[]> {
  const breakdown = tried.at(-1)?.breakdown
  if (breakdown === undefined || tried.length === 1) return tried
  const watchMs = Math.min(longestWatchMs, breakdown.afterMs * 1.5)
  const samples = tried.map(({ bytes, kind }) => ({ kind, bytes, watchMs }))
  const { payloads: again } = await probe({ plan, samples }, options)
  const found = again.at(-1)?.breakdown ? again : tried
  const last = found.at(-1)
  if (last?.breakdown === undefined || found.length === 1) return found
  const only = [{ kind: last.kind, bytes: last.bytes, watchMs }]
  const [alone] = (await probe({ plan, samples: only }, options)).payloads
  return alone?.breakdown ? found : found.with(-1, { ...last, breakdown: { ...last.breakdown, isUnconfirmed: true } })
}

function untried(samples: readonly Sample[]): TriedSample[] {
  return samples.map((sample) => ({ ...sample, refusal: 'the probe could not be completed' }))
}

function within(limit: PayloadLimit, accepted: AcceptedPayloads): AcceptedPayloads {
  const { fatal: all = [], ...others } = accepted
  const fatal = all.filter((sample) => isWithin(limit, sample))
  const kinds = accepted.kinds.filter((kind) => isWithin(limit, { kind, bytes: 0 }))
  const bytes = limit === 'none' ? 0 : Math.min(accepted.bytes, limit.maxBytes ?? accepted.bytes)
  const lost = accepted.kinds.filter(
    (kind) => !kinds.includes(kind) || (kind === 'large' && (bytes < accepted.bytes || fatal.length < all.length)),
  )
  const refused = { ...accepted.refused, ...Object.fromEntries(lost.map((kind) => [kind, ruledOut])) }
  return { ...others, kinds, bytes, refused, ...(fatal.length > 0 && { fatal }), limit }
}
