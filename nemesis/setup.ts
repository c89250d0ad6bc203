/** Translates a plan for the runtime that creates its system. */
import { controlsOf, type Fault } from '../cluster/interfaces/fault.ts'
import type { Setup } from '../cluster/interfaces/runtime.ts'
import type { WorkloadSpec } from '../cluster/interfaces/workload-spec.ts'
import { faultsOf, nodeNames, type Plan, payloadsOf } from './plan/plan.ts'
import { faultIn } from './registry.ts'

/** `known` has the faults that the plan may name. */
export function setupOf(plan: Plan, workload: WorkloadSpec, known: Readonly<Record<string, Fault>>): Setup {
  const { retries: { sessionTtl } = {}, opTimeoutMs, seed, system } = plan
  const names = new Set(faultsOf(plan).map(({ fault }) => fault))
  return {
    nodes: nodeNames(system),
    options: { ...system.options, ...(system.bug !== undefined && { bug: system.bug }) },
    seed,
    workload,
    usedControls: [...new Set([...names].flatMap((name) => controlsOf(faultIn(known, name))))],
    opTimeoutMs,
    sessions: sessionTtl === undefined ? undefined : { ttl: sessionTtl, opTimeoutMs },
    ...(payloadsOf(plan) && { hasPayloads: true }),
  }
}
