/**
 * The probe starts a healthy cluster, and returns facts about it. `check-system` prints them, and `test`, campaigns and
 * runs with payloads read them. Each process keeps them for the same definition, code and settings.
 */
import { UsageError } from '../../cluster/base/usage.ts'
import { SimulationRefused } from '../../cluster/interfaces/runtime.ts'
import { partsOf } from '../planning/inputs/parts.ts'
import { codeFingerprintOf } from './code-fingerprint.ts'
import { type Experiment, noFacts, type ProbeFacts } from './probe/facts.ts'
import type { ClusterOptions, Prober } from './probe-cluster.ts'
import { inProjectTurn, WaitInterrupted } from './project-turn.ts'

export interface ProbeOptions extends ClusterOptions {
  readonly prober: Prober
}

const known = new Map<string, ProbeFacts>()

/**
 * Returns no facts if an obstacle keeps the cluster from starting, because a run meets the same one, and reports it. A
 * watcher gets that error, and always a new cluster.
 */
export async function probe(experiment: Experiment, options: ProbeOptions): Promise<ProbeFacts> {
  const { plan, samples } = experiment
  const { parts = partsOf(plan), prober, signal, watcher } = options
  if (signal?.aborted) return noFacts
  try {
    return await inProjectTurn(plan, { kind: parts.system, signal }, async () => {
      const question = samples ? [samples, plan.opTimeoutMs, plan.workload.options.cas === 0] : plan.workload.name
      const code = codeFingerprintOf(plan.system, prober.mode, parts.system)
      const key = JSON.stringify([prober.mode, code, plan.system, question])
      const facts = (watcher ? undefined : known.get(key)) ?? (await prober.run(experiment, { ...options, parts }))
      // An interrupt looks like a cluster that has stopped serving.
      if (signal?.aborted) return noFacts
      if (plan.inline === undefined) known.set(key, facts)
      return facts
    })
  } catch (error) {
    if (watcher || ![WaitInterrupted, SimulationRefused, UsageError].some((kind) => error instanceof kind)) throw error
    return noFacts
  }
}
